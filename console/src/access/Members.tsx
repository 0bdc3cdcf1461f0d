// The roles of users and groups in a project, in an organisation, or on the platform.
import type { ReactElement } from 'react';
import { usePaged, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty } from '../ui/states';
import { Confirmed } from './confirm';
import { RoleField, UserField, memberOf, scopeText } from './fields';
import { invite } from './Invitations';
import { ScopeFields, scopeOf } from './ScopeFields';

interface Scope {
  project?: string;
  organisation?: string;
}

interface Calls {
  list: ApiRequest<Schemas['RoleMemberList']>;
  put: (subject: string, body: Schemas['MemberPut']) => ApiRequest;
  remove: (subject: string) => ApiRequest;
}

function callsOf({ project, organisation }: Scope): Calls {
  if (project) {
    const one = '/projects/{project}/members/{subject}';
    return {
      list: request('get', '/projects/{project}/members', { path: { project } }),
      put: (subject, body) => request('put', one, { path: { project, subject }, body }),
      remove: (subject) => request('delete', one, { path: { project, subject } }),
    };
  }
  if (organisation) {
    const one = '/organisations/{organisation}/members/{subject}';
    return {
      list: request('get', '/organisations/{organisation}/members', { path: { organisation } }),
      put: (subject, body) => request('put', one, { path: { organisation, subject }, body }),
      remove: (subject) => request('delete', one, { path: { organisation, subject } }),
    };
  }
  return {
    list: request('get', '/members'),
    put: (subject, body) => request('put', '/members/{subject}', { path: { subject }, body }),
    remove: (subject) => request('delete', '/members/{subject}', { path: { subject } }),
  };
}

export function Members({ scope }: { scope: Scope }): ReactElement {
  const { project, organisation } = scope;
  const calls = callsOf(scope);
  const refusals = useRefusals({ project });
  const permission = organisation ? 'platform:organisation:write' : 'project:member:write';
  const refusal = refusals(permission, 'change');
  const give = (member?: Schemas['RoleMember']): void =>
    ask({
      title: member ? `Role of ${member.email ?? member.subject}` : 'Give a role',
      submit: 'Save the role',
      done: 'The role is saved.',
      content: (
        <>
          {!member && (
            <UserField
              label="User or group"
              hint="An e-mail address, the id of a user, or group:NAME. The role replaces any that they have here, and keeps its limits unless you choose others."
            />
          )}
          <RoleField role={member?.role} isPlatform={!project && !organisation} />
          {project && <ScopeFields project={project} limits={member} />}
        </>
      ),
      action: async (values) => {
        const limits = project ? scopeOf(values) : {};
        const subject = member?.subject ?? (await memberOf(values.text('subject'), project));
        // Only a form that has shown the present limits may remove them.
        const widened = project &&
          member && { all_environments: !limits.environments, all_key_prefixes: !limits.key_prefixes };
        await send(calls.put(subject, { role: values.text('role'), ...limits, ...widened }));
      },
    });
  const actions = (
    <>
      <Button refusal={refusal} onClick={() => give()}>
        Give a role
      </Button>
      {project && (
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => invite(project)}>
          Invite
        </Button>
      )}
    </>
  );
  const summary = project
    ? 'Roles on the platform and in an organisation count too.'
    : 'These roles apply to all its projects.';
  return (
    <Section title={project || organisation ? 'Members' : 'Roles on the platform'} summary={summary} actions={actions}>
      <PagedTable
        label="Members"
        list={usePaged(calls.list)}
        empty={<Empty title="Nobody has a role here">Invite a new user, or give a role to a user or a group.</Empty>}
        columns={{
          Member: ({ name, email, subject }) => (
            <>
              {name ?? subject}
              <small>{email}</small>
            </>
          ),
          Role: ({ role }) => <Badge tone={role.endsWith('admin') ? 'accent' : undefined}>{role}</Badge>,
          Scope: scopeText,
          Since: (member) => <When at={member.created_at} />,
          Actions: (member) => (
            <>
              <Button
                aria-label={`Change the role of ${member.email ?? member.subject}`}
                refusal={refusal}
                onClick={() => give(member)}
              >
                Change
              </Button>
              <Confirmed
                verb="Remove"
                what={member.email ?? member.subject}
                consequence="The role ends at once, on every node."
                refusal={refusals(permission)}
                call={calls.remove(member.subject)}
              />
            </>
          ),
        }}
      />
    </Section>
  );
}
