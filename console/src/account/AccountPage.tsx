// The caller's own account: password, second factor and sessions.
import type { ReactElement } from 'react';
import { Confirmed } from '../access/confirm';
import { scopeText } from '../access/fields';
import { OwnRoles } from '../access/OwnRoles';
import { askToExport } from '../access/personalData';
import { showOnce } from '../access/ShownOnce';
import { usePaged } from '../api/queries';
import { request } from '../api/request';
import { send, useSession } from '../api/session';
import { SERVER } from '../api/transport';
import { Badge, Button, Copyable, Field, When } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { shell } from '../ui/format';
import { Facts, PageHead, PagedTable, Section } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { SecondFactor } from './SecondFactor';

function changePassword(): void {
  ask({
    title: 'Change your password',
    submit: 'Change the password',
    done: 'Your password is changed. Your other sessions have ended.',
    content: (
      <>
        <Field label="Present password" name="current" type="password" autoComplete="current-password" required />
        <Field label="New password" name="new" type="password" autoComplete="new-password" required />
      </>
    ),
    action: ({ text }) =>
      send(
        request('post', '/auth/password', { body: { current_password: text('current'), new_password: text('new') } }),
      ),
  });
}

function showSignInCode(): void {
  const title = 'Sign in on the command line';
  send(request('post', '/auth/codes')).then(
    ({ body }) =>
      showOnce({
        title,
        label: 'Sign-in code',
        text: body.code,
        about: 'It gives your rights to whoever uses it, and works once, for ten minutes.',
        below: (
          <Copyable label="Command" text={shell(['guardian', 'login', '--code', '--server', SERVER.slice(0, -1)])} />
        ),
      }),
    (error: Error) =>
      tell(
        title,
        <>
          <Failure error={error} />
          <p>Only a sign-in of the last ten minutes counts, and none with a link or a code.</p>
        </>,
      ),
  );
}

function Sessions(): ReactElement {
  const others = request('delete', '/auth/sessions', { query: { except_current: true } });
  return (
    <Section
      title="Sessions"
      actions={
        <>
          <Button icon="terminal" onClick={showSignInCode}>
            Sign in on the command line
          </Button>
          <Confirmed
            verb="End the others"
            what="of your sessions"
            consequence="Every other browser and command line must sign in again."
            call={others}
          />
        </>
      }
    >
      <PagedTable
        label="Sessions"
        list={usePaged(request('get', '/auth/sessions'))}
        columns={{
          Device: ({ device, current, user_agent }) => (
            <>
              {device || 'Browser'} {current && <Badge tone="accent">this one</Badge>}
              <small className="clipped">{user_agent}</small>
            </>
          ),
          Address: ({ address }) => <code>{address}</code>,
          Method: ({ method }) => method,
          'Last refreshed': (session) => <When at={session.last_used_at} />,
          Actions: ({ id, current, address }) =>
            !current && (
              <Confirmed
                verb="End"
                what={`the session from ${address}`}
                consequence="That device must sign in again."
                call={request('delete', '/auth/sessions/{session}', { path: { session: id } })}
              />
            ),
        }}
      />
    </Section>
  );
}

export default function AccountPage(): ReactElement | null {
  const session = useSession();
  if (session.kind !== 'open') return null;
  const { caller } = session;
  if (!('user' in caller)) {
    const key = caller.api_key;
    return (
      <>
        <PageHead title="Account" summary="This tab uses an API key, and forgets it when it is closed or reloaded." />
        <Facts
          facts={{
            'API key': key.name,
            Project: key.project ?? 'All projects',
            Scope: scopeText(key),
            Expires: key.expires_at ? <When at={key.expires_at} /> : 'Never',
          }}
        />
      </>
    );
  }
  const mustEnrol = caller.second_factor_enrolment_required;
  return (
    <>
      <PageHead title="Account" summary={`${caller.user.name} · ${caller.user.email} · id ${caller.user.id}`}>
        {!mustEnrol && (
          <Button onClick={() => askToExport(caller.user, request('get', '/auth/personal-data'))}>
            Export your data
          </Button>
        )}
        {!mustEnrol && <Button onClick={changePassword}>Change password</Button>}
      </PageHead>
      {mustEnrol && <Notice tone="warn">Your account needs a second factor. Set one up to continue.</Notice>}
      <SecondFactor />
      {!mustEnrol && (
        <>
          <Sessions />
          <OwnRoles />
        </>
      )}
    </>
  );
}
