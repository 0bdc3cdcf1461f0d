// The roles of the caller, in all projects or in one.
import type { ReactElement } from 'react';
import { useSession } from '../api/session';
import { Badge } from '../ui/controls';
import { Section, Table } from '../ui/layout';
import { Empty } from '../ui/states';
import { scopeText } from './fields';
import { PermissionList } from './PermissionFields';

export function OwnRoles({ project }: { project?: string }): ReactElement {
  const session = useSession();
  const caller = session.kind === 'open' ? session.caller : undefined;
  const grants = !caller ? [] : 'user' in caller ? caller.grants : [{ ...caller.api_key, role: 'API key' }];
  return (
    <Section title="Your roles" summary={project && `An administrator of ${project} can give you another one.`}>
      <Table
        label="Your roles"
        items={grants.filter((grant) => !project || (grant.project ?? project) === project)}
        empty={<Empty title="You have no role yet">Ask an administrator of a project for one.</Empty>}
        columns={{
          Role: ({ role }) => <Badge>{role}</Badge>,
          Project: (grant) => grant.project ?? 'All projects',
          Scope: scopeText,
          Permissions: ({ permissions }) => <PermissionList names={permissions} />,
        }}
      />
    </Section>
  );
}
