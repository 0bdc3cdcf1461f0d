// Who may do what: in a project, or on the platform.
import type { ReactElement } from 'react';
import { PageHead, Tabs } from '../ui/layout';
import { ApiKeys } from './ApiKeys';
import { Enrolment } from './Enrolment';
import { Groups } from './Groups';
import { Invitations } from './Invitations';
import { Members } from './Members';
import { Organisations } from './Organisations';
import { Quotas } from './Quotas';
import { Rights } from './Rights';
import { Roles } from './Roles';
import { SuspensionButton } from './suspension';
import { Users } from './Users';

export default function AccessPage({ project }: { project?: string }): ReactElement {
  if (project) {
    return (
      <>
        <PageHead title="Access" summary={`The users and programs that may read or change ${project}.`}>
          <SuspensionButton project={project} />
        </PageHead>
        <Tabs
          tabs={{
            Members: <Members scope={{ project }} />,
            Invitations: <Invitations project={project} />,
            'API keys': <ApiKeys project={project} />,
            Enrolment: <Enrolment project={project} />,
            Rights: <Rights project={project} />,
            Quotas: <Quotas project={project} />,
          }}
        />
      </>
    );
  }
  return (
    <>
      <PageHead
        title="Users and roles"
        summary="The accounts of the platform. Each project gives them roles on its page Access."
      />
      <Tabs
        tabs={{
          Users: <Users />,
          Invitations: <Invitations />,
          Groups: <Groups />,
          Organisations: <Organisations />,
          Roles: <Roles />,
          'Platform roles': <Members scope={{}} />,
          Rights: <Rights />,
        }}
      />
    </>
  );
}
