// Groups of users, and the users of one group.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { mayHave, useAll, usePaged, useRefusals } from '../api/queries';
import { CREATE_ONLY, request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { useQueryString } from '../shell/links';
import { NameField } from '../start/NameField';
import { Button, Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty } from '../ui/states';
import { Confirmed } from './confirm';
import { USERS, UserField, memberOf } from './fields';

const MEMBER = '/groups/{group}/members/{user}';

function ParentField({ group }: { group?: Schemas['Group'] }): ReactElement {
  const names = useAll(request('get', '/groups')).data?.map(({ name }) => name) ?? [];
  const parents = [...new Set([group?.parent ?? '', ...names])].filter((name) => name && name !== group?.name);
  return (
    <div>
      <Select
        label="Parent group"
        name="parent"
        defaultValue={group?.parent ?? ''}
        options={[['', 'None'], ...parents]}
      />
      <small>The users also get the roles of the parent.</small>
    </div>
  );
}

function edit(group?: Schemas['Group']): void {
  ask({
    title: group ? `Group ${group.name}` : 'New group',
    submit: 'Save the group',
    done: 'The group is saved.',
    content: (
      <>
        <NameField fixed={group?.name} />
        <Field label="Display name" name="display" required defaultValue={group?.display_name} />
        <ParentField group={group} />
      </>
    ),
    action: ({ text }) =>
      send(
        request('put', '/groups/{group}', {
          path: { group: text('name') },
          headers: group ? undefined : CREATE_ONLY,
          body: { display_name: text('display'), parent: text('parent') || undefined },
        }),
      ),
  });
}

function GroupUsers({ group, refusal }: { group: string; refusal?: string }): ReactElement {
  const emails = new Map(useAll(USERS).data?.map(({ id, email }) => [id, email]));
  const add = (): void =>
    ask({
      title: `Add a user to ${group}`,
      submit: 'Add',
      done: 'The user is added.',
      content: <UserField label="E-mail address" />,
      action: async (values) =>
        send(request('put', MEMBER, { path: { group, user: await memberOf(values.text('subject')) } })),
    });
  return (
    <Section
      title={`Users of ${group}`}
      actions={
        <Button refusal={refusal} onClick={add}>
          Add a user
        </Button>
      }
    >
      <PagedTable
        label="Users of the group"
        list={usePaged(request('get', '/groups/{group}/members', { path: { group } }))}
        empty={<Empty title="The group has no users">Add some, or let an identity provider fill it.</Empty>}
        columns={{
          User: ({ user }) => emails.get(user) ?? user,
          Actions: ({ user }) => (
            <Confirmed
              verb="Remove"
              what={emails.get(user) ?? user}
              consequence="The user loses the roles of the group."
              refusal={refusal}
              call={request('delete', MEMBER, { path: { group, user } })}
            />
          ),
        }}
      />
    </Section>
  );
}

export function Groups(): ReactElement {
  const { get, link } = useQueryString();
  const refusal = useRefusals()('platform:group:write');
  const list = usePaged(request('get', '/groups'));
  return (
    <>
      <Section
        title="Groups"
        actions={
          <Button tone="primary" icon="plus" refusal={refusal} onClick={() => edit()}>
            New group
          </Button>
        }
      >
        <PagedTable
          label="Groups"
          list={list}
          empty={<Empty title="There are no groups yet">A role that a group gets applies to all its users.</Empty>}
          columns={{
            Group: ({ name, display_name }) => (
              <>
                <Link href={link({ group: name })}>{name}</Link>
                <small>{display_name}</small>
              </>
            ),
            Parent: ({ parent }) => parent,
            Actions: (group) => (
              <>
                <Button aria-label={`Change ${group.name}`} refusal={refusal} onClick={() => edit(group)}>
                  Change
                </Button>
                <Confirmed
                  verb="Delete"
                  what={group.name}
                  consequence="Its users lose the roles of the group."
                  refusal={refusal}
                  call={request('delete', '/groups/{group}', { path: { group: group.name } })}
                />
              </>
            ),
          }}
        />
      </Section>
      {mayHave(list, get('group')) && <GroupUsers group={get('group')} refusal={refusal} />}
    </>
  );
}
