// The pages before a session: sign-in, an invitation, and a new password. The URL stays, and so do drafts.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { request } from '../api/request';
import { sendOnce, signInWithKey, signedIn, useSession } from '../api/session';
import { hasCode } from '../api/transport';
import { Button, Field } from '../ui/controls';
import { Form, announce, type FormValues } from '../ui/dialogs';
import { PageHead } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { leaveFor, type Arrival } from './arrival';
import { SecondStep } from './SecondStep';

function NewPassword(): ReactElement {
  return (
    <Field
      label="New password"
      name="password"
      type="password"
      autoComplete="new-password"
      required
      hint="At least 15 characters. A few unrelated words make a good one."
    />
  );
}

function Providers(): ReactElement | null {
  const providers = useQuery({ queryKey: ['providers'], queryFn: () => sendOnce(request('get', '/auth/providers')) });
  const items = providers.data?.body.items ?? [];
  if (items.length === 0) return null;
  return (
    <>
      <p className="or">or</p>
      {items.map(({ name }) => (
        <Form key={name} submit={`Continue with ${name}`} action={() => leaveFor(name)} />
      ))}
    </>
  );
}

function WithKey(): ReactElement {
  return (
    <Form submit="Use the API key" action={({ text }) => signInWithKey(text('key').trim())}>
      <Field
        label="API key"
        name="key"
        type="password"
        required
        hint="It stays in the memory of this tab, and works without the identity database."
      />
    </Form>
  );
}

function Steps({ arrival, onUsed }: { arrival: Arrival; onUsed: () => void }): ReactElement {
  const session = useSession();
  const [challenge, setChallenge] = useState(arrival.challenge);
  const [wantsKey, setWantsKey] = useState(false);
  const { invitation, reset } = arrival;
  const withPassword = async ({ text }: FormValues): Promise<void> => {
    const body = { email: text('email'), password: text('password'), device: 'web console' };
    const result = (await sendOnce(request('post', '/auth/login', { query: { mode: 'cookie' }, body }))).body;
    if ('challenge' in result) setChallenge(result.challenge);
    else await signedIn();
  };
  const register = async (values: FormValues): Promise<void> => {
    const { text } = values;
    const body = { email: text('email'), name: text('name'), password: text('password'), invitation };
    await sendOnce(request('post', '/auth/register', { body }));
    await withPassword(values).finally(onUsed);
  };
  const setPassword = async ({ text }: FormValues): Promise<void> => {
    await sendOnce(
      request('post', '/auth/password/reset', { body: { token: reset ?? '', new_password: text('password') } }),
    );
    announce('Your password is changed. Sign in with it.');
    onUsed();
  };
  if (!isSecureContext) {
    return (
      <>
        <PageHead title="This address has no TLS" />
        <Notice tone="warn">
          Browsers keep a session only over HTTPS, or on localhost. Turn on <code>http.tls</code>, or use a proxy with
          TLS. An API key works here, but anyone on the network can read it.
        </Notice>
        <WithKey />
      </>
    );
  }
  if (challenge) return <SecondStep challenge={challenge} onBack={() => setChallenge(undefined)} />;
  // Only sending the form shows whether its link still works.
  const leave = (
    <>
      <small>This link works once. If it was used or has expired, sign in, or ask for a new one.</small>
      <Button onClick={onUsed}>{session.kind === 'open' ? 'Continue with my account' : 'Sign in instead'}</Button>
    </>
  );
  if (reset) {
    return (
      <>
        <PageHead title="Choose a new password" />
        <Form submit="Set the password" action={setPassword}>
          <NewPassword />
        </Form>
        {leave}
      </>
    );
  }
  if (invitation) {
    return (
      <>
        <PageHead title="You are invited to Guardian" />
        <Form submit="Create my account" action={register}>
          <Field label="E-mail address" name="email" autoComplete="username" required defaultValue={arrival.email} />
          <Field label="Your name" name="name" autoComplete="name" required autoFocus />
          <NewPassword />
        </Form>
        <Providers />
        {leave}
      </>
    );
  }
  const closed = session.kind === 'closed' ? session : undefined;
  const error = arrival.error ?? closed?.error;
  const showsKey = wantsKey !== hasCode(error, 'identity_unavailable');
  return (
    <>
      <PageHead title="Sign in" />
      {closed?.hasExpired && <Notice>Your session has ended. Sign in again: your drafts are kept.</Notice>}
      {error && <Failure error={error} />}
      {showsKey ? (
        <WithKey />
      ) : (
        <>
          <Form submit="Sign in" action={withPassword}>
            <Field label="E-mail address" name="email" inputMode="email" autoComplete="username" required autoFocus />
            <Field label="Password" name="password" type="password" autoComplete="current-password" required />
          </Form>
          <Providers />
        </>
      )}
      <Button tone="quiet" onClick={() => setWantsKey(!wantsKey)}>
        {showsKey ? 'Use a password instead' : 'Use an API key instead'}
      </Button>
    </>
  );
}

export function Entrance(props: { arrival: Arrival; onUsed: () => void }): ReactElement {
  return (
    <main className="entrance">
      <div className="brand">
        <img src="icon.svg" alt="" />
        Guardian
      </div>
      <div className="panel stack">
        <Steps {...props} />
      </div>
    </main>
  );
}
