// The API keys of a project, or of the platform. A secret is shown once.
import { type ReactElement } from 'react';
import { CHECKING, usePaged, useRefusals, type Permission } from '../api/queries';
import type { Schemas } from '../api/request';
import { followRotation, send, useActor } from '../api/session';
import { ApiError, hasCode } from '../api/transport';
import { Badge, Button, When } from '../ui/controls';
import { ask, conclude, tell } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty } from '../ui/states';
import { apiKeyCalls } from './apiKeyCalls';
import { useMayPropose } from './assistantKeys';
import { createApiKey, showApiKey } from './createApiKey';
import { scopeText } from './fields';
import { Leftovers } from './Leftovers';
import { connectMonitor } from './monitorKeys';
import { Overlap } from './Overlap';
import { PermissionFields, PermissionList, somePermissionsOf } from './PermissionFields';
import { KEY_PERMISSIONS, PLATFORM_KEY_PERMISSIONS } from './permissions';

/** Without a response of a node, the old secret may have ended all the same. */
function explainLoss(error: unknown): never {
  if (!(error instanceof ApiError) || ![0, 502, 504].includes(error.status)) throw error;
  throw new Error(
    'The rotation may have happened, and its new secret cannot be shown again. Another rotation then ends the secret ' +
      'that your programs use at once. If no credential works any more, run guardian recover-access.',
    { cause: error },
  );
}

function rotate(project: string | undefined, { id, name, previous_secret_expires_at }: Schemas['ApiKey']): void {
  ask({
    title: `Rotate ${name}`,
    submit: 'Rotate',
    content: (
      <Overlap
        label="The present secret stops working"
        hint="Now also ends the change requests, invitations and assistants of the key."
        previousEnd={previous_secret_expires_at}
        holders="Programs"
      />
    ),
    action: async ({ text }) => {
      const call = apiKeyCalls(project).rotate(id, { overlap_seconds: Number(text('overlap')) });
      const { body } = await send(call).catch(explainLoss);
      followRotation(body);
      showApiKey(project, body);
    },
  });
}

function revoke(project: string | undefined, { id, name }: Schemas['ApiKey']): void {
  ask({
    title: `Revoke ${name}?`,
    submit: 'Revoke',
    tone: 'danger',
    content: <p>Every program that uses this key is refused at once.</p>,
    action: async () => {
      const { body } = await send(apiKeyCalls(project).revoke(id));
      if (body) tell(`${name} is revoked`, <Leftovers {...body} />);
      else await conclude('Done.');
    },
  });
}

function grantable(project: string | undefined, { permissions }: Schemas['ApiKey']): string[] {
  const held: string[] = permissions;
  return (project ? KEY_PERMISSIONS : PLATFORM_KEY_PERMISSIONS).filter((one) => !held.includes(one));
}

function grant(project: string | undefined, key: Schemas['ApiKey']): void {
  const { id, name } = key;
  ask({
    title: `Add permissions to ${name}`,
    submit: 'Add permissions',
    done: 'The permissions are added.',
    content: <PermissionFields all={grantable(project, key)} chosen={[]} />,
    action: async (values) => {
      const body = { permissions: somePermissionsOf(values) };
      await send(apiKeyCalls(project).grant(id, body));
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

function Abilities({ assistant, monitor, last_alarm_at, permissions }: Schemas['ApiKey']): ReactElement {
  if (assistant) return <small>Only reads and proposes</small>;
  if (!monitor) return <PermissionList names={permissions} />;
  return (
    <small>
      Only sends alarms.{' '}
      {last_alarm_at ? (
        <>
          Last alarm: <When at={last_alarm_at} />
        </>
      ) : (
        'None has arrived yet.'
      )}
    </small>
  );
}

export function ApiKeys({ project }: { project?: string }): ReactElement {
  const refusals = useRefusals({ project });
  const refusal = refusals('project:key:write', 'change');
  // Whoever may end a suspension may rotate a key during it.
  const mayResume = !useRefusals()('platform:quota:write');
  const rotationRefusal = mayResume ? refusals('project:key:write') : refusal;
  const calls = apiKeyCalls(project);
  const actor = useActor();
  const lacks = (permission: Permission): boolean => ![undefined, CHECKING].includes(refusals(permission));
  const isOnlyForAssistant = useMayPropose(project) && lacks('project:key:write');
  const list = usePaged(calls.list);
  const hasOnlyOwn = lacks('project:key:read');
  // The server refuses the list to a caller who may see only its own assistants' keys, and has none.
  const hasNone = hasOnlyOwn && hasCode(list.query.error, 'forbidden');
  return (
    <Section
      title="API keys"
      summary={
        hasOnlyOwn
          ? 'Your role shows only the keys of your own assistants.'
          : project
            ? 'The credentials of programs.'
            : 'The credentials of programs that work on the platform, or in all projects.'
      }
      actions={
        <>
          {project && (
            <Button refusal={refusal} onClick={() => connectMonitor(project)}>
              Connect a monitor
            </Button>
          )}
          <Button
            tone="primary"
            icon="plus"
            refusal={!isOnlyForAssistant && refusal}
            onClick={() => createApiKey(project, isOnlyForAssistant)}
          >
            New API key
          </Button>
        </>
      }
    >
      {hasNone ? (
        <Empty title="You have no key for an assistant">
          With one, an assistant can read this project and propose changes.
        </Empty>
      ) : (
        <PagedTable
          label="API keys"
          list={list}
          empty={
            project ? (
              <Empty title="This project has no API keys yet">
                Give each service its own, limited to its environment and its keys.
              </Empty>
            ) : (
              <Empty title="The platform has no API keys">
                Create one for incidents: it works without the identity database.
              </Empty>
            )
          }
          columns={{
            Name: ({ id, name, prefix, assistant, monitor }) => (
              <>
                {name} {assistant && <Badge tone="accent">assistant</Badge>}
                {monitor && <Badge tone="accent">monitor</Badge>}
                {prefix && (
                  <small>
                    <code>{prefix}…</code>
                  </small>
                )}
                <small>
                  Id <code>{id}</code>
                </small>
              </>
            ),
            Scope: (key) => (
              <>
                {scopeText(key)}
                <Abilities {...key} />
              </>
            ),
            'Last used': ({ last_used_at }) => (last_used_at ? <When at={last_used_at} /> : 'Not yet'),
            Expires: (key) => <Expiry {...key} />,
            Actions: (key) => (
              <>
                {!key.assistant && !key.monitor && (
                  <Button
                    aria-label={`Grant to ${key.name}`}
                    refusal={refusal ?? (grantable(project, key).length === 0 && 'It has every permission.')}
                    onClick={() => grant(project, key)}
                  >
                    Grant
                  </Button>
                )}
                <Button
                  aria-label={`Rotate ${key.name}`}
                  refusal={rotationRefusal}
                  onClick={() => rotate(project, key)}
                >
                  Rotate
                </Button>
                <Button
                  tone="danger"
                  aria-label={`Revoke ${key.name}`}
                  refusal={!(key.assistant && key.created_by === actor) && refusals('project:key:write')}
                  onClick={() => revoke(project, key)}
                >
                  Revoke
                </Button>
              </>
            ),
          }}
        />
      )}
    </Section>
  );
}
