// The accounts of the platform, and help for users who cannot sign in.
import type { ReactElement } from 'react';
import { useAll, usePaged, useRead, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { send } from '../api/session';
import { duration } from '../rollout/plan';
import { Badge, Button, Field, When } from '../ui/controls';
import { ask, conclude } from '../ui/dialogs';
import { counted } from '../ui/format';
import { PagedTable, Section } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { askToOffboard } from './offboarding';
import { PERSONAL_DATA, askToErase, askToExport } from './personalData';
import { showOnce } from './ShownOnce';

const DELAY = '/users/{user}/sign-in-delay';

async function showResetLink({ id, email }: Schemas['User']): Promise<void> {
  const { token, expires_at } = (await send(request('post', '/users/{user}/password-reset', { path: { user: id } })))
    .body;
  showOnce({
    title: 'Send this link',
    label: 'Password link',
    text: `${document.baseURI}#${new URLSearchParams({ reset: token })}`,
    about: (
      <>
        It sets the password of {email}, works once, and expires <When at={expires_at} />.
      </>
    ),
  });
}

function create(): void {
  ask({
    title: 'New user',
    submit: 'Create user',
    content: (
      <>
        <Field label="E-mail address" name="email" inputMode="email" required />
        <Field label="Name" name="name" required />
      </>
    ),
    action: async ({ text }) =>
      showResetLink(
        (await send(request('post', '/users', { body: { email: text('email').trim(), name: text('name') } }))).body,
      ),
  });
}

function SignInDelay({ user }: { user: string }): ReactElement {
  return (
    <Loaded query={useRead(request('get', DELAY, { path: { user } }))}>
      {({ body: { failures, delay_seconds } }) => (
        <Notice tone={delay_seconds > 0 ? 'warn' : undefined}>
          {counted(failures, 'failed sign-in')}.{' '}
          {delay_seconds > 0
            ? `The user must wait up to ${duration(delay_seconds)}. Lifting the delay also gives an attacker new guesses.`
            : 'There is no delay.'}
        </Notice>
      )}
    </Loaded>
  );
}

function manage(user: Schemas['User'], isLocked: boolean): void {
  const path = { user: user.id };
  const update = (body: Schemas['UserChange']): ApiRequest => request('patch', '/users/{user}', { path, body });
  // A function opens the next dialog itself.
  const choices: Record<string, ApiRequest | (() => unknown)> = {
    ...(isLocked
      ? {
          'Unlock: the rights of the user are correct': request('post', '/users/{user}/confirm', { path }),
        }
      : { 'Lock, and withdraw their change requests and approvals': request('post', '/users/{user}/lock', { path }) }),
    'Make a link that sets a new password': () => showResetLink(user),
    'Lift the sign-in delay': request('delete', DELAY, { path }),
    'Remove the second factor': request('delete', '/users/{user}/second-factor', { path }),
    'End all sessions': request('delete', '/users/{user}/sessions', { path }),
    [user.second_factor_required ? 'Stop requiring a second factor' : 'Require a second factor']: update({
      second_factor_required: !user.second_factor_required,
    }),
    ...(user.status === 'active'
      ? {
          Deactivate: update({ status: 'deactivated' }),
          'Deactivate, and revoke the API keys that the user made': update({
            status: 'deactivated',
            revoke_api_keys: true,
          }),
        }
      : { Activate: update({ status: 'active' }) }),
    'Offboard…': () => askToOffboard(user),
    'Export the personal data…': () => askToExport(user, request('get', PERSONAL_DATA, { path })),
    'Erase the personal data…': () => askToErase(user),
  };
  ask({
    title: user.email,
    submit: 'Apply',
    content: (
      <>
        <fieldset>
          <legend className="unseen">Action</legend>
          {Object.keys(choices).map((name) => (
            <label key={name} className="choice">
              <input type="radio" name="action" value={name} required />
              {name}
            </label>
          ))}
        </fieldset>
        <small>
          Offboard a person who leaves. Deactivating leaves their webhooks and the API keys that they rotated. Revoking
          their keys also cuts off the instances that their join tokens enrolled.
        </small>
        <SignInDelay user={user.id} />
      </>
    ),
    action: async ({ text }) => {
      const call = choices[text('action')];
      if (typeof call !== 'object') return call?.();
      await send(call);
      await conclude(`${user.email} is changed.`);
    },
  });
}

export function Users(): ReactElement {
  const refusal = useRefusals()('platform:user:write');
  const locked = new Set(useAll(request('get', '/locked-users')).data?.map(({ id }) => id));
  return (
    <Section
      title="Users"
      actions={
        <Button tone="primary" icon="plus" refusal={refusal} onClick={create}>
          New user
        </Button>
      }
    >
      <PagedTable
        label="Users"
        list={usePaged(request('get', '/users'))}
        empty={<Empty title="There are no users yet">Create one, or send an invitation.</Empty>}
        columns={{
          User: ({ name, email }) => (
            <>
              {name}
              <small>{email}</small>
            </>
          ),
          Status: ({ id, status }) =>
            locked.has(id) ? (
              <Badge tone="bad">locked</Badge>
            ) : (
              <Badge tone={status === 'active' ? 'good' : undefined}>{status}</Badge>
            ),
          'Second factor': (user) => (user.second_factor_required ? 'Required' : 'If an organisation requires it'),
          Created: (user) => <When at={user.created_at} />,
          Actions: (user) => (
            <Button
              aria-label={`Manage ${user.email}`}
              refusal={refusal}
              onClick={() => manage(user, locked.has(user.id))}
            >
              Manage
            </Button>
          ),
        }}
      />
    </Section>
  );
}
