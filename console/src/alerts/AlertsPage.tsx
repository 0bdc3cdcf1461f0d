// What needs attention in a project, with a link to each cause.
import type { ReactElement } from 'react';
import { POLL_MS, usePaged } from '../api/queries';
import { request, withQuery } from '../api/request';
import { RejectedKeys } from '../attention/RejectedKeys';
import { SuspectChanges } from '../attention/SuspectChanges';
import { useQueryString } from '../shell/links';
import { Badge, Select, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { actorName } from '../ui/format';
import { PageHead, PagedTable } from '../ui/layout';
import { Empty } from '../ui/states';
import { ALERTS, messageOf, rejectingIn } from './kinds';
import { Acknowledge, AlertSteps, AlertTitle, type AlertProps } from './parts';
import './alerts.css';

function Subject({ project, alert }: AlertProps): ReactElement {
  const environment = rejectingIn(alert);
  return (
    <>
      <AlertTitle project={project} alert={alert} />
      {messageOf(alert)}
      <SuspectChanges project={project} alert={alert} />
      {environment && <RejectedKeys project={project} environment={environment} />}
    </>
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
      <div className="stack alerts">
        <PagedTable
          label="Alerts"
          list={usePaged(call, { pollMs: POLL_MS })}
          empty={
            <Empty title={state ? `No alert is ${state}` : 'This project has no alerts'}>
              An emergency change opens an alert, and so do an aborted rollout, failing instances, a suspended contract,
              a reused join token and a disabled webhook. Alerts also warn of quotas, old secret values and expiring API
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
                {alert.acknowledged_by && (
                  <small>Acknowledged by {actorName(alert.acknowledged_by, alert.names)}</small>
                )}
              </>
            ),
            Actions: (alert) => (
              <div key={alert.id} className="row">
                <AlertSteps project={project} alert={alert} />
                {alert.state === 'open' && <Acknowledge project={project} alert={alert} />}
              </div>
            ),
          }}
        />
      </div>
    </>
  );
}
