// The caller's own account: password, second factor and sessions.
import type { ReactElement } from 'react';
import { Confirmed } from '../access/confirm';
import { scopeText } from '../access/fields';
import { askToExport } from '../access/personalData';
import { usePaged } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send, useSession } from '../api/session';
import { SERVER } from '../api/transport';
import { Badge, Button, Copyable, Field, When } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { shell } from '../ui/format';
import { Facts, PageHead, PagedTable, Section, Table } from '../ui/layout';
import { Empty, Failure, Notice } from '../ui/states';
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
      tell(
        title,
        <>
          <Copyable label="Command" text={shell(['guardian', 'login', '--code', '--server', SERVER.slice(0, -1)])} />
          <Copyable label="Sign-in code" text={body.code} />
          <Notice tone="warn">The code gives your rights to whoever uses it. It works once, for ten minutes.</Notice>
        </>,
      ),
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

function Grants({ grants }: { grants: Schemas['Grant'][] }): ReactElement {
  return (
    <Section title="Your roles">
      <Table
        label="Your roles"
        items={grants}
        empty={<Empty title="You have no role yet">Ask an administrator of a project for one.</Empty>}
        columns={{
          Role: ({ role }) => <Badge>{role}</Badge>,
          Project: ({ project }) => project ?? 'All projects',
          Scope: scopeText,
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
          <Grants grants={caller.grants} />
        </>
      )}
    </>
  );
}
