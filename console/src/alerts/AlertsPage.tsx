// What needs attention in a project, with a link to each cause.
import { useMutation } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { POLL_MS, reload, usePaged, useRefusals } from '../api/queries';
import { request, withQuery, type Schemas } from '../api/request';
import { send, useActor } from '../api/session';
import { changeHref, fleetHref, href, useQueryString } from '../shell/links';
import { Badge, Button, EnvironmentBadge, Select, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { announce, tell } from '../ui/dialogs';
import { actorName } from '../ui/format';
import { PageHead, PagedTable } from '../ui/layout';
import { Empty, Failure } from '../ui/states';

const ALERTS = '/projects/{project}/alerts';

interface Props {
  project: string;
  alert: Schemas['Alert'];
}

/** The title of an alert, and the page that shows its cause. */
function headingOf({ project, alert }: Props): [title: string, path: string] | undefined {
  const { kind, environment, webhook, change_request, count } = alert;
  const [root, env] = [`/projects/${project}`, environment ?? ''];
  const requestPath = change_request
    ? changeHref(project, change_request)
    : href(`${root}/changes`, { env, state: 'all' });
  const headings: Record<string, [string, string]> = {
    emergency_change: [
      count > 1 ? `${count} emergency changes` : 'Emergency change',
      href(`${root}/activity`, { env }),
    ],
    webhook_disabled: [`Webhook ${webhook} is disabled`, href(`${root}/webhooks`, { id: webhook ?? '' })],
    rollout_aborted: change_request
      ? [`The rollout of #${change_request} was aborted`, changeHref(project, change_request)]
      : ['A rollout was aborted', href(`${root}/changes`, { env, state: 'aborted' })],
    change_undone: ['A change was undone', requestPath],
    undo_failed: ['A failing change could not be undone', requestPath],
    rollout_paused: ['A rollout has been paused for a day', requestPath],
    schedule_missed: ['A scheduled change cannot be applied', requestPath],
    contract_suspended: ['A contract is suspended', href(`${root}/activity`, { env })],
    join_token_reused: ['A join token was used again', href(`${root}/access`, { tab: 'enrolment' })],
    instances_rejecting: ['Instances reject a config', fleetHref(project, { env, state: 'rejected' })],
    instances_lost: ['Instances are lost', fleetHref(project, { env, state: 'lost' })],
    instances_behind: ['Instances are behind', fleetHref(project, { env, state: 'behind' })],
    instances_restarting: ['Instances keep restarting', fleetHref(project, { env })],
    quota_nearly_used: ['A quota is nearly used', href(`${root}/access`, { tab: 'quotas' })],
    api_key_expiring: ['An API key in use expires soon', href(`${root}/access`, { tab: 'api-keys' })],
    secrets_overdue: ['Secret values are overdue', `${root}/policies`],
  };
  return headings[kind];
}

function Subject(props: Props): ReactElement {
  const [heading, { kind, environment, message }] = [headingOf(props), props.alert];
  return (
    <>
      <div className="row">
        {heading ? <Link href={heading[1]}>{heading[0]}</Link> : kind}
        {environment && <EnvironmentBadge name={environment} />}
      </div>
      {message}
    </>
  );
}

function Acknowledge({ project, alert }: Props): ReactElement {
  const [actor, refusals] = [useActor(), useRefusals({ project, environment: alert.environment ?? undefined })];
  const sending = useMutation({
    mutationFn: () => send(request('post', `${ALERTS}/{alert}/acknowledge`, { path: { project, alert: alert.id } })),
    onSuccess: () => announce('The alert is acknowledged.'),
    onError: (error) => tell('The alert is not acknowledged', <Failure error={error} />),
    onSettled: reload,
  });
  const isOwn = alert.kind === 'emergency_change' && alert.actor === actor;
  return (
    <Button
      aria-label={`Acknowledge alert ${alert.id}`}
      aria-busy={sending.isPending}
      refusal={
        refusals('project:alert:acknowledge') ?? (isOwn && 'Another user has to acknowledge your emergency change.')
      }
      onClick={() => sending.isPending || sending.mutate()}
    >
      Acknowledge
    </Button>
  );
}

export default function AlertsPage({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const state = get('state');
  const call = withQuery(request('get', ALERTS, { path: { project } }), { state });
  return (
    <>
      <PageHead title="Alerts" summary="What needs attention in this project, the newest first.">
        <CopyAs call={call} />
      </PageHead>
      <div className="filters">
        <Select
          label="State"
          value={state}
          options={[
            ['', 'All'],
            ['open', 'Open'],
            ['acknowledged', 'Acknowledged'],
            ['resolved', 'Resolved'],
          ]}
          onChange={(event) => set({ state: event.target.value })}
        />
      </div>
      <PagedTable
        label="Alerts"
        list={usePaged(call, { pollMs: POLL_MS })}
        empty={
          <Empty title={state ? `No alert is ${state}` : 'This project has no alerts'}>
            An emergency change opens an alert, and so do an aborted rollout, failing instances, a suspended contract, a
            reused join token and a disabled webhook. Alerts also warn of quotas, old secret values and expiring API
            keys.
          </Empty>
        }
        columns={{
          Alert: (alert) => <Subject project={project} alert={alert} />,
          Opened: ({ created_at, actor, names }) => (
            <>
              <When at={created_at} />
              <small>{actorName(actor, names)}</small>
            </>
          ),
          State: (alert) => (
            <>
              <Badge tone={alert.state === 'open' ? 'bad' : undefined}>{alert.state}</Badge>
              {alert.acknowledged_by && <small>by {actorName(alert.acknowledged_by, alert.names)}</small>}
            </>
          ),
          Actions: (alert) => alert.state === 'open' && <Acknowledge key={alert.id} project={project} alert={alert} />,
        }}
      />
    </>
  );
}
