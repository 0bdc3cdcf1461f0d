// The built-in and the custom roles.
import type { ReactElement } from 'react';
import { usePaged, useRefusals } from '../api/queries';
import { CREATE_ONLY, request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { NameField } from '../start/NameField';
import { Badge, Button, Field } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Confirmed } from './confirm';
import { PermissionFields, PermissionList, permissionsOf } from './PermissionFields';

export function Roles(): ReactElement {
  const list = usePaged(request('get', '/roles'));
  const refusal = useRefusals()('platform:role:write');
  const all = [...new Set(list.items.flatMap(({ permissions }) => permissions))].sort();
  // The form offers the permissions that the listed roles have.
  const unread = all.length === 0 && 'The roles have not been read yet.';
  const edit = (role?: Schemas['AccessRole']): void =>
    ask({
      title: role ? `Role ${role.name}` : 'New role',
      submit: 'Save the role',
      done: 'The role is saved.',
      content: (
        <>
          <NameField fixed={role?.name} />
          <Field label="Description" name="description" defaultValue={role?.description} />
          <PermissionFields all={all} chosen={role?.permissions ?? []} />
        </>
      ),
      action: (values) =>
        send(
          request('put', '/roles/{role}', {
            path: { role: values.text('name') },
            headers: role ? undefined : CREATE_ONLY,
            body: { description: values.text('description'), permissions: permissionsOf(values) },
          }),
        ),
    });
  return (
    <Section
      title="Roles"
      actions={
        <Button tone="primary" icon="plus" refusal={refusal ?? unread} onClick={() => edit()}>
          New role
        </Button>
      }
    >
      <PagedTable
        label="Roles"
        list={list}
        columns={{
          Role: ({ name, built_in, description }) => (
            <>
              {name} {built_in && <Badge>built in</Badge>}
              <small>{description}</small>
            </>
          ),
          Permissions: ({ permissions }) => <PermissionList names={permissions} />,
          Actions: (role) =>
            !role.built_in && (
              <>
                <Button aria-label={`Change ${role.name}`} refusal={refusal} onClick={() => edit(role)}>
                  Change
                </Button>
                <Confirmed
                  verb="Delete"
                  what={role.name}
                  consequence="Whoever has this role loses it."
                  refusal={refusal}
                  call={request('delete', '/roles/{role}', { path: { role: role.name } })}
                />
              </>
            ),
        }}
      />
    </Section>
  );
}
