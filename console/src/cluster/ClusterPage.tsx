// The members of the cluster, and what an operator does with them.
import type { ReactElement } from 'react';
import { useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { ask } from '../ui/dialogs';
import { Facts, PageHead, Table } from '../ui/layout';
import { Loaded, Notice } from '../ui/states';
import { Jobs } from './Jobs';
import { KeyOverview } from './KeyOverview';
import { Limited } from './Limited';
import { NodeHealth } from './NodeHealth';
import { RootKey } from './RootKey';
import './cluster.css';

const CLUSTER = request('get', '/cluster');

function makeLeader({ id, name }: Schemas['Member']): void {
  ask({
    title: `Make ${name} the leader?`,
    submit: 'Transfer leadership',
    done: `${name} is the leader.`,
    content: <p>Changes pause for a moment. No request is lost.</p>,
    action: () => send(request('post', '/cluster/leadership-transfer', { body: { to: id } })),
  });
}

function setReadOnly(read_only: boolean): void {
  ask({
    title: read_only ? 'Make the cluster read-only?' : 'Accept changes again?',
    submit: read_only ? 'Make read-only' : 'Accept changes',
    tone: read_only ? 'danger' : undefined,
    done: read_only ? 'The cluster is read-only.' : 'The cluster accepts changes.',
    content: (
      <p>
        {read_only
          ? 'Changes to all projects are refused until you end this. Reads and watches continue.'
          : 'All projects can be changed again.'}
      </p>
    ),
    action: () => send(request('put', '/cluster/read-only', { body: { read_only } })),
  });
}

function Members({ cluster, refusal }: { cluster: Schemas['Cluster']; refusal?: string }): ReactElement {
  const { cluster_id, revision, term, active_version, leader_id, node_id, members, read_only } = cluster;
  const leader = members.find(({ id }) => id === leader_id);
  return (
    <>
      {!leader && (
        <Notice tone="warn">
          There is no leader. Changes wait for an election, which needs a majority of the voters.
        </Notice>
      )}
      {read_only && <Notice tone="warn">The cluster is read-only for maintenance.</Notice>}
      <Facts
        facts={{
          Cluster: <code>{cluster_id}</code>,
          Leader: leader?.name ?? 'None',
          Term: term,
          Revision: revision.toLocaleString('en'),
          'Format version': active_version,
        }}
      />
      <Table
        label="Members"
        items={members.toSorted((a, b) => a.name.localeCompare(b.name))}
        columns={{
          Member: ({ id, name, api_url }) => (
            <>
              {name} {id === node_id && <Badge>this node</Badge>}
              <small>{api_url}</small>
            </>
          ),
          Role: ({ role }) => <Badge tone={role === 'leader' ? 'accent' : undefined}>{role}</Badge>,
          State: ({ reachable, disk_low }) => (
            <>
              {' '}
              <Badge tone={reachable ? 'good' : 'bad'}>{reachable ? 'reachable' : 'unreachable'}</Badge>{' '}
              {disk_low && <Badge tone="bad">low on disk space</Badge>}
            </>
          ),
          'Entries behind': ({ lag }) => lag ?? 'Unknown',
          Release: ({ release }) => release ?? 'Unknown',
          Actions: (member) =>
            member.role === 'follower' && (
              <Button
                aria-label={`Make leader: ${member.name}`}
                refusal={refusal ?? (!member.reachable && 'The member does not answer.')}
                onClick={() => makeLeader(member)}
              >
                Make leader
              </Button>
            ),
        }}
      />
    </>
  );
}

export default function ClusterPage(): ReactElement {
  const refusals = useRefusals();
  // A caller who may not read the cluster is refused once, not every second.
  const cluster = useRead(CLUSTER, refusals('cluster:member:read') ? undefined : 1000);
  const refusal = refusals('cluster:member:write');
  const state = cluster.data?.body;
  return (
    <>
      <PageHead title="Cluster" summary="A change is acknowledged when a majority of the members has it on disk.">
        <CopyAs call={CLUSTER} command={['cluster', 'status']} />
        {state && (
          <Button refusal={refusal} onClick={() => setReadOnly(!state.read_only)}>
            {state.read_only ? 'Accept changes' : 'Make read-only'}
          </Button>
        )}
      </PageHead>
      <Loaded query={cluster}>{({ body }) => <Members cluster={body} refusal={refusal} />}</Loaded>
      {state && <Jobs />}
      {state && <Limited />}
      {state && <KeyOverview />}
      {state && <RootKey refusal={refusal} />}
      {state && <NodeHealth name={state.members.find(({ id }) => id === state.node_id)?.name} />}
    </>
  );
}
