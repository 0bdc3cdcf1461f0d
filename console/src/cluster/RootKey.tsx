// The root key of secret values: which members have it, which projects use it, and its rotation.
import type { ReactElement } from 'react';
import { POLL_MS, useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Checkbox } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded, Notice, WarningNotices } from '../ui/states';

const KEY = request('get', '/cluster/secret-key');
const TONES: Record<string, 'good' | 'bad'> = { ready: 'good', open: 'good', unavailable: 'bad' };

type KeyState = Schemas['SecretKey'];

function State({ state, cause }: { state: string; cause: string | null }): ReactElement {
  return (
    <>
      <Badge tone={TONES[state] ?? 'warn'}>{state.replaceAll('_', ' ')}</Badge> {cause}
    </>
  );
}

function rotate({ current_root_key, unreported }: KeyState): void {
  ask({
    title: 'Rotate the root key?',
    submit: 'Rotate',
    content: (
      <>
        <p>
          Every project gets a new seed under the current root key, <code>{current_root_key}</code>. This creates no
          key: give a new one to all members first. Reads and changes continue.
        </p>
        <p>An older key opens no value that is set afterwards. Earlier values and backups stay exposed to it.</p>
        {unreported.length > 0 && (
          <Checkbox name="skip" label={`Rotate although ${unreported.join(', ')} may lack this key`} />
        )}
      </>
    ),
    action: async ({ text }) => {
      const call = request('post', '/cluster/secret-key/rotate', { body: { skip_unreported: text('skip') !== '' } });
      let last = (await send(call)).body;
      let count = last.rewrapped;
      const warnings = [...(last.warnings ?? [])];
      while (last.more) {
        last = (await send(call)).body;
        count += last.rewrapped;
        warnings.push(...(last.warnings ?? []));
      }
      tell(
        `Moved ${counted(count, 'project')} to the current key`,
        <>
          <p>
            The root key is <code>{last.root_key}</code>. Keep a copy of each older key: older backups need it.
          </p>
          <WarningNotices texts={warnings} />
          {last.unavailable.length > 0 && (
            <Notice tone="warn">
              These projects keep their root key, because their seeds cannot be unwrapped: {last.unavailable.join(', ')}
              .
            </Notice>
          )}
        </>,
      );
    },
  });
}

function Keys({ member, members, seeds, current_root_key, unreported }: KeyState): ReactElement {
  if (members.every(({ state }) => state === 'not_configured')) {
    return (
      <Empty title="The cluster has no root key">
        Values cannot be sealed without one. Create it with <code>guardian root-key new</code>, and copy it to every
        member.
      </Empty>
    );
  }
  const current = seeds.filter(({ root_key }) => root_key === current_root_key);
  return (
    <>
      <Table
        label="Root keys"
        items={members}
        columns={{
          Member: ({ name }) => name,
          State,
          'Current key': (one) => <code>{one.current_root_key ?? 'None'}</code>,
          'Older keys': (one) => (
            <code>{one.root_keys.filter((key) => key !== one.current_root_key).join(', ') || 'None'}</code>
          ),
        }}
      />
      {unreported.length > 0 && <Notice tone="warn">No keys are known of {unreported.join(', ')}: no response.</Notice>}
      <p className="muted">
        The current key wraps {current.length} of {counted(seeds.length, 'seed')}.
      </p>
      <Table
        label="Seeds that need attention"
        items={seeds.filter(({ state, root_key }) => state !== 'open' || root_key !== current_root_key)}
        columns={{
          Project: ({ project }) => project,
          'Wrapped by': ({ root_key }) => <code>{root_key}</code>,
          [`State on ${member}`]: State,
        }}
      />
    </>
  );
}

export function RootKey({ refusal }: { refusal?: string }): ReactElement {
  const query = useRead(KEY, POLL_MS);
  const state = query.data?.body;
  return (
    <Section
      title="Root key"
      summary="It wraps the seeds of each project, from which the keys of its secrets are derived."
      actions={
        state && (
          <Button
            refusal={refusal ?? (!state.current_root_key && 'This node has no root key.')}
            onClick={() => rotate(state)}
          >
            Rotate the root key
          </Button>
        )
      }
    >
      <Loaded query={query}>{({ body }) => <Keys {...body} />}</Loaded>
    </Section>
  );
}
