// The second factor of the caller: an authenticator app, security keys, and recovery codes.
import type { ReactElement } from 'react';
import { encode } from 'uqr';
import { showOnce } from '../access/ShownOnce';
import { useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { createCredential } from '../sign-in/webauthn';
import { Button, Copyable, Field, When } from '../ui/controls';
import { ask, conclude, type FormValues } from '../ui/dialogs';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

function Password(): ReactElement {
  return (
    <Field
      label="Your password"
      name="password"
      type="password"
      autoComplete="current-password"
      hint="Leave it empty if you sign in only through an identity provider."
    />
  );
}

const proof = ({ text }: FormValues): { password?: string } => ({ password: text('password') || undefined });

function QrCode({ text }: { text: string }): ReactElement {
  const { data, size } = encode(text, { border: 4 });
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  return (
    <svg
      role="img"
      aria-label="QR code with the secret"
      viewBox={`0 0 ${size} ${size}`}
      height={220}
      shapeRendering="crispEdges"
    >
      <rect width={size} height={size} fill="#fff" />
      <path d={squares.join('')} />
    </svg>
  );
}

function showRecoveryCodes(codes: string[]): void {
  showOnce({
    title: 'Your recovery codes',
    label: 'Recovery codes',
    text: codes.join('\n'),
    about: 'Each code signs you in once without your second factor.',
  });
}

function addApp(): void {
  const title = 'Add an authenticator app';
  ask({
    title,
    submit: 'Continue',
    content: <Password />,
    action: async (values) => {
      const { uri, secret } = (await send(request('post', '/auth/second-factor/enrolment', { body: proof(values) })))
        .body;
      ask({
        title,
        submit: 'Confirm',
        content: (
          <>
            <p>Scan the code with your app, or type the secret.</p>
            <QrCode text={uri} />
            <Copyable label="Secret" text={secret} />
            <Field label="Code of the app" name="code" inputMode="numeric" autoComplete="one-time-code" required />
          </>
        ),
        action: async ({ text }) => {
          const body = { code: text('code').replaceAll(' ', '') };
          showRecoveryCodes(
            (await send(request('post', '/auth/second-factor/confirmation', { body }))).body.recovery_codes,
          );
        },
      });
    },
  });
}

function addKey(): void {
  ask({
    title: 'Add a security key or passkey',
    submit: 'Add the key',
    content: (
      <>
        <Field label="Name of the key" name="name" required maxLength={100} />
        <Password />
      </>
    ),
    action: async (values) => {
      const { options } = (await send(request('post', '/auth/security-keys/options', { body: proof(values) }))).body;
      const body = { name: values.text('name'), credential: await createCredential(options) };
      const { recovery_codes } = (await send(request('post', '/auth/security-keys', { body }))).body;
      if (recovery_codes.length > 0) return showRecoveryCodes(recovery_codes);
      await conclude('The key is added.');
    },
  });
}

function removeKey({ id, name }: Schemas['SecurityKey']): void {
  const action = (values: FormValues): Promise<unknown> =>
    send(
      request('post', '/auth/security-keys/{security_key}/removal', {
        path: { security_key: id },
        body: proof(values),
      }),
    );
  ask({
    title: `Remove ${name}?`,
    submit: 'Remove',
    tone: 'danger',
    done: 'The key is removed.',
    content: <Password />,
    action,
  });
}

function turnOff(): void {
  ask({
    title: 'Turn off the second factor?',
    submit: 'Turn off',
    tone: 'danger',
    done: 'You no longer have a second factor.',
    content: (
      <>
        <p>This removes the app, all keys and the recovery codes.</p>
        <Field label="Your password" name="password" type="password" required />
      </>
    ),
    action: ({ text }) =>
      send(request('post', '/auth/second-factor/removal', { body: { password: text('password') } })),
  });
}

function replaceCodes(): void {
  ask({
    title: 'Replace the recovery codes',
    submit: 'Replace',
    content: (
      <Field label="Your password" name="password" type="password" required hint="The present codes stop working." />
    ),
    action: async ({ text }) =>
      showRecoveryCodes(
        (await send(request('post', '/auth/second-factor/recovery-codes', { body: { password: text('password') } })))
          .body.recovery_codes,
      ),
  });
}

export function SecondFactor(): ReactElement {
  const methods = useRead(request('get', '/auth/security-keys'));
  const me = useRead(request('get', '/auth/me')).data?.body;
  const { totp, security_keys: keys = [], security_keys_available: hasKeys = true } = methods.data?.body ?? {};
  const isOn = totp || keys.length > 0;
  const actions = (
    <>
      {!totp && <Button onClick={addApp}>Add an app</Button>}
      <Button icon="key" refusal={!hasKeys && 'An operator must set http.public_url to a host name.'} onClick={addKey}>
        Add a security key
      </Button>
      {isOn && (
        <Button tone="danger" onClick={turnOff}>
          Turn off
        </Button>
      )}
    </>
  );
  const rows = [
    ...(totp ? [{ name: 'Authenticator app', detail: 'One-time passwords', action: null }] : []),
    ...keys.map((key) => ({
      name: key.name,
      detail: (
        <>
          Security key or passkey,{' '}
          {key.last_used_at ? (
            <>
              last used <When at={key.last_used_at} />
            </>
          ) : (
            'not used yet'
          )}
        </>
      ),
      action: (
        <Button tone="danger" aria-label={`Remove ${key.name}`} onClick={() => removeKey(key)}>
          Remove
        </Button>
      ),
    })),
    ...(isOn
      ? [
          {
            name: 'Recovery codes',
            detail: me && 'user' in me && `${me.recovery_codes_left} left`,
            action: <Button onClick={replaceCodes}>Replace</Button>,
          },
        ]
      : []),
  ];
  return (
    <Section title="Second factor" actions={actions}>
      <Loaded query={methods}>
        {() => (
          <Table
            label="Second factor"
            items={rows}
            empty={
              <Empty title="You have no second factor">
                A security key, a passkey or an app protects your account if your password leaks.
              </Empty>
            }
            columns={{ Factor: (row) => row.name, State: (row) => row.detail, Actions: (row) => row.action }}
          />
        )}
      </Loaded>
    </Section>
  );
}
