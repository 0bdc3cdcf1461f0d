// Open invitations. Guardian sends no mail, so the inviter passes the link on.
import type { ReactElement } from 'react';
import { useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Field, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { Allowed } from './Allowed';
import { Confirmed } from './confirm';
import { RoleField } from './fields';
import { showOnce } from './ShownOnce';

export function invite(project?: string): void {
  ask({
    title: project ? `Invite to ${project}` : 'Invite a user',
    submit: 'Create invitation',
    content: (
      <>
        <Field label="E-mail address" name="email" inputMode="email" required />
        {project && <RoleField />}
        {project && (
          <small>The role covers all environments. You can limit it under Members once the user has joined.</small>
        )}
      </>
    ),
    action: async ({ text }) => {
      const body = { email: text('email').trim(), role: project ? { role: text('role'), project } : undefined };
      const { email, token, expires_at } = (await send(request('post', '/invitations', { body }))).body;
      showOnce({
        title: 'Send this link',
        label: 'Invitation link',
        text: `${document.baseURI}#${new URLSearchParams({ invitation: token, email })}`,
        about: (
          <>
            It creates the account of {email}, works once, and expires <When at={expires_at} />.
          </>
        ),
      });
    },
  });
}

export function Invitations({ project }: { project?: string }): ReactElement {
  const refusals = useRefusals({ project });
  const reading = project ? 'project:member:write' : 'platform:user:read';
  const permission = project ? 'project:member:write' : 'platform:user:write';
  const list = useRead(refusals(reading) ? undefined : request('get', '/invitations'));
  return (
    <Section
      title="Open invitations"
      summary="Inviting an address again replaces its invitation, and ends the earlier link."
      actions={
        <Button tone="primary" icon="plus" refusal={refusals(permission, 'change')} onClick={() => invite(project)}>
          Invite
        </Button>
      }
    >
      <Allowed project={project} needs={reading} what="the open invitations">
        <Loaded query={list}>
          {({ body }) => (
            <Table
              label="Invitations"
              items={body.items.filter(({ role }) => !project || role?.project === project)}
              empty={
                <Empty title="No invitation is open">
                  An invitation is a link with which one user creates an account.
                </Empty>
              }
              columns={{
                'E-mail address': ({ email }) => email,
                Role: ({ role }) =>
                  role ? (
                    <>
                      <Badge>{role.role}</Badge> in {role.project ?? role.organisation ?? 'the platform'}
                    </>
                  ) : (
                    'None'
                  ),
                Expires: (item) => <When at={item.expires_at} />,
                Actions: ({ id, email }) => (
                  <Confirmed
                    verb="Revoke"
                    what={`the invitation of ${email}`}
                    consequence="Its link stops working."
                    refusal={refusals(permission)}
                    call={request('delete', '/invitations/{invitation}', { path: { invitation: id } })}
                  />
                ),
              }}
            />
          )}
        </Loaded>
      </Allowed>
    </Section>
  );
}
