// The API keys of a project. A secret is shown once.
import { useState, type ReactElement } from 'react';
import { usePaged, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Copyable, Field, Select, When } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty, Notice } from '../ui/states';
import { Confirmed } from './confirm';
import {
  KEY_PERMISSIONS,
  NetworksField,
  PermissionFields,
  ScopeFields,
  networksOf,
  permissionsOf,
  scopeOf,
  scopeText,
} from './fields';

const KEYS = '/projects/{project}/api-keys';
const DAY_MS = 86_400_000;

function showSecret({ name, key }: Schemas['CreatedApiKey']): void {
  tell(
    `The secret of ${name}`,
    <>
      <Notice tone="warn">Store it now. It is shown only once.</Notice>
      <Copyable label="Secret" text={key} />
    </>,
  );
}

/** The permissions of a new key, which start from a preset. */
function KeyPermissions(): ReactElement {
  const [preset, setPreset] = useState('config:document:read');
  return (
    <>
      <Select
        label="Preset"
        value={preset}
        onChange={(event) => setPreset(event.target.value)}
        options={[
          ['config:document:read', 'A service: reads configs and flags'],
          ['config:flag:evaluate', 'A browser: only evaluates flags'],
        ]}
      />
      {preset === 'config:flag:evaluate' && (
        <Notice>
          A web page may publish this key, if it has no other permission. Anyone can then evaluate the flags in its
          scope, but read no rule and no other config. Limit it to one environment, and add the origin of the page to{' '}
          <code>http.cors_origins</code>.
        </Notice>
      )}
      <PermissionFields key={preset} all={KEY_PERMISSIONS} chosen={[preset]} />
    </>
  );
}

function create(project: string): void {
  ask({
    title: 'New API key',
    submit: 'Create API key',
    content: (
      <>
        <Field label="Name" name="name" required hint="The program that uses it." />
        <KeyPermissions />
        <ScopeFields />
        <NetworksField />
        <Select
          label="Expires"
          name="days"
          options={[
            ['', 'Never'],
            ['7', 'In 7 days'],
            ['90', 'In 90 days'],
            ['365', 'In a year'],
          ]}
        />
      </>
    ),
    action: async (values) => {
      const days = Number(values.text('days'));
      const expires_at = days ? new Date(Date.now() + days * DAY_MS).toISOString() : undefined;
      const body = {
        name: values.text('name'),
        permissions: permissionsOf(values),
        expires_at,
        networks: networksOf(values),
        ...scopeOf(values),
      };
      showSecret((await send(request('post', KEYS, { path: { project }, body }))).body);
    },
  });
}

function rotate(project: string, { id, name }: Schemas['ApiKey']): void {
  ask({
    title: `Rotate ${name}`,
    submit: 'Rotate',
    content: (
      <Select
        label="The present secret stops working"
        name="overlap"
        options={[
          ['86400', 'In a day'],
          ['3600', 'In an hour'],
          ['0', 'Now: it has leaked'],
        ]}
      />
    ),
    action: async ({ text }) => {
      const call = request('post', `${KEYS}/{api_key}/rotate`, {
        path: { project, api_key: id },
        query: { overlap_seconds: Number(text('overlap')) },
      });
      showSecret((await send(call)).body);
    },
  });
}

function grant(project: string, { id, name, permissions }: Schemas['ApiKey']): void {
  const held: string[] = permissions;
  ask({
    title: `Add permissions to ${name}`,
    submit: 'Add permissions',
    content: <PermissionFields all={KEY_PERMISSIONS.filter((one) => !held.includes(one))} chosen={[]} />,
    action: async (values) => {
      const body = { permissions: permissionsOf(values) };
      await send(request('post', `${KEYS}/{api_key}/permissions`, { path: { project, api_key: id }, body }));
    },
  });
}

function Expiry({ expires_at, previous_secret_expires_at: previous }: Schemas['ApiKey']): ReactElement {
  const isOver = (at: string): boolean => new Date(at) < new Date();
  return (
    <>
      {!expires_at ? 'Never' : isOver(expires_at) ? <Badge tone="bad">expired</Badge> : <When at={expires_at} />}
      {previous && !isOver(previous) && (
        <small>
          Previous secret: <When at={previous} />
        </small>
      )}
    </>
  );
}

export function ApiKeys({ project }: { project: string }): ReactElement {
  const refusal = useRefusals({ project })('project:key:write');
  return (
    <Section
      title="API keys"
      summary="The credentials of programs."
      actions={
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => create(project)}>
          New API key
        </Button>
      }
    >
      <PagedTable
        label="API keys"
        list={usePaged(request('get', KEYS, { path: { project } }))}
        empty={
          <Empty title="This project has no API keys yet">
            Give each service its own, limited to its environment and its keys.
          </Empty>
        }
        columns={{
          Name: ({ name, prefix }) => (
            <>
              {name}
              <small>
                <code>{prefix}…</code>
              </small>
            </>
          ),
          Scope: (key) => (
            <>
              {scopeText(key)}
              <small>{key.permissions.join(', ')}</small>
            </>
          ),
          'Last used': ({ last_used_at }) => (last_used_at ? <When at={last_used_at} /> : 'Not yet'),
          Expires: (key) => <Expiry {...key} />,
          Actions: (key) => (
            <>
              <Button aria-label={`Grant to ${key.name}`} refusal={refusal} onClick={() => grant(project, key)}>
                Grant
              </Button>
              <Button aria-label={`Rotate ${key.name}`} refusal={refusal} onClick={() => rotate(project, key)}>
                Rotate
              </Button>
              <Confirmed
                verb="Revoke"
                what={key.name}
                consequence="Every program that uses this key is refused at once."
                refusal={refusal}
                call={request('delete', `${KEYS}/{api_key}`, { path: { project, api_key: key.id } })}
              />
            </>
          ),
        }}
      />
    </Section>
  );
}
