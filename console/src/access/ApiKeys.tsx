// The API keys of a project. A secret is shown once.
import { type ReactElement } from 'react';
import { usePaged, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Select, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty } from '../ui/states';
import { Confirmed } from './confirm';
import { createApiKey, showApiKey } from './createApiKey';
import { scopeText } from './fields';
import { PermissionFields, PermissionList, somePermissionsOf } from './PermissionFields';
import { KEY_PERMISSIONS } from './permissions';

const KEYS = '/projects/{project}/api-keys';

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
      showApiKey(project, (await send(call)).body);
    },
  });
}

function grant(project: string, { id, name, permissions }: Schemas['ApiKey']): void {
  const held: string[] = permissions;
  ask({
    title: `Add permissions to ${name}`,
    submit: 'Add permissions',
    done: 'The permissions are added.',
    content: <PermissionFields all={KEY_PERMISSIONS.filter((one) => !held.includes(one))} chosen={[]} />,
    action: async (values) => {
      const body = { permissions: somePermissionsOf(values) };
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
  const refusals = useRefusals({ project });
  const refusal = refusals('project:key:write', 'change');
  return (
    <Section
      title="API keys"
      summary="The credentials of programs."
      actions={
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => createApiKey(project)}>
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
              <PermissionList names={key.permissions} />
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
                refusal={refusals('project:key:write')}
                call={request('delete', `${KEYS}/{api_key}`, { path: { project, api_key: key.id } })}
              />
            </>
          ),
        }}
      />
    </Section>
  );
}
