// Every key of the cluster: its age, the members that have it, what still needs it, and the next step of its rotation.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { Badge, When } from '../ui/controls';
import { counted } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Loaded, Notice, ServerSentence, WarningNotices } from '../ui/states';

/** Each reading asks all members and the identity database. */
const KEYS_POLL_MS = 30_000;

const KINDS: Record<string, string> = {
  signing: 'Signing key',
  pepper: 'Pepper',
  cluster: 'Cluster key',
  root: 'Root key',
  backup: 'Backup key',
  peer_ca: 'Peer CA',
  https_ca: 'HTTPS CA',
};
const TONES: Record<string, 'good' | 'bad'> = { current: 'good', missing: 'bad' };

function Need({ what, count, until }: Schemas['KeyNeed']): ReactElement {
  const plural = what.replaceAll('_', ' ');
  return (
    <div>
      {count === null ? plural : counted(count, plural.replace(/s$/, ''))}
      {until && (
        <>
          ; the last expires <When at={until} />
        </>
      )}
    </div>
  );
}

function Needs({ needed_by, users, state, keep_because }: Schemas['KeyStanding']): ReactElement {
  return (
    <>
      {needed_by.map((need) => (
        <Need key={need.what} {...need} />
      ))}
      {state === 'old' && <small>{keep_because ? `Keep it: ${keep_because}.` : 'It can be removed.'}</small>}
      {users.length > 0 && (
        <details>
          <summary>{counted(users.length, 'user')}</summary>
          {users.join(', ')}
        </details>
      )}
    </>
  );
}

function NextStep({ kind, keys, differing_members, next_step }: Schemas['KeyGroup']): ReactElement | null {
  const differs = differing_members.length > 0;
  if (!differs && !next_step) return null;
  return (
    <Notice tone={differs || keys.some(({ state }) => state === 'missing') ? 'warn' : undefined}>
      <strong>{KINDS[kind] ?? kind}:</strong> {differs && `The keys differ on ${differing_members.join(', ')}. `}
      {next_step && <ServerSentence text={next_step} />}
    </Notice>
  );
}

function Overview({ kinds, platform_keys, unreported, omissions }: Schemas['KeyOverview']): ReactElement {
  return (
    <>
      {unreported.length > 0 && <Notice tone="warn">No keys are known of {unreported.join(', ')}: no response.</Notice>}
      <WarningNotices texts={omissions} />
      {kinds.map((group) => (
        <NextStep key={group.kind} {...group} />
      ))}
      <Table
        label="Keys of the members"
        items={kinds.flatMap(({ kind, keys }) => keys.map((key) => ({ kind, ...key })))}
        columns={{
          Key: ({ kind, name, fingerprint }) => (
            <>
              {KINDS[kind] ?? kind}
              <small>
                <code title={fingerprint}>{name}</code>
              </small>
            </>
          ),
          State: ({ state }) => <Badge tone={TONES[state] ?? 'warn'}>{state}</Badge>,
          Created: ({ created_at }) => (created_at ? <When at={created_at} /> : 'Unknown'),
          'Held by': ({ held_by }) => held_by.join(', ') || 'None',
          'Used by': ({ used_by }) => used_by.join(', ') || 'None',
          'Needed by': Needs,
        }}
      />
      <Table
        label="Platform API keys"
        items={platform_keys}
        columns={{
          'Platform API key': ({ name }) => <Link href="/access?tab=api-keys">{name}</Link>,
          'Secret created': ({ secret_created_at: at }) => (at ? <When at={at} /> : 'Unknown'),
          Expires: ({ expires_at, previous_expires_at: previous }) => (
            <>
              {expires_at ? <When at={expires_at} /> : 'Never'}
              {previous && (
                <small>
                  Previous secret: <When at={previous} />
                </small>
              )}
            </>
          ),
        }}
      />
    </>
  );
}

export function KeyOverview(): ReactElement {
  const query = useRead(request('get', '/cluster/keys'), KEYS_POLL_MS);
  return (
    <Section title="Keys" summary="The keys that the members have loaded, and what still needs each one.">
      <Loaded query={query}>{({ body }) => <Overview {...body} />}</Loaded>
    </Section>
  );
}
