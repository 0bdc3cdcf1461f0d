// What goes on in all projects: trouble, rollouts, and the requests that wait for the user.
import { useState, type ReactElement } from 'react';
import { messageOf } from '../alerts/kinds';
import { Acknowledge, AlertTitle } from '../alerts/parts';
import { AcrossProjects } from '../api/grants';
import { RejectedKeys } from '../attention/RejectedKeys';
import { RowPanel } from '../attention/RowPanel';
import { AlertRow, Gaps, RequestRow, RolloutRow, Row } from '../attention/rows';
import { Button, When } from '../ui/controls';
import { Loading, Notice } from '../ui/states';
import type { Alert, Overview } from './useOverview';

const keyOf = ({ project, id }: { project: string; id: number }): string => `${project}/${id}`;

/** The alert names no config, so the instances are read when the user asks. */
function RejectionAlertRow({ alert }: { alert: Alert }): ReactElement {
  const { project, environment = '', state, created_at } = alert;
  const [isOpen, setOpen] = useState(false);
  const detail = (
    <>
      <When at={created_at} /> · {state !== 'open' && `${state} · `}
      {messageOf(alert)}
    </>
  );
  const configs = isOpen && (
    <AcrossProjects value={undefined}>
      <RejectedKeys project={project} environment={environment} />
    </AcrossProjects>
  );
  return (
    <Row icon="alert" tone="bad" head={<AlertTitle project={project} alert={alert} />} detail={detail} below={configs}>
      <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Find and undo
      </Button>
      {state === 'open' && <Acknowledge project={project} alert={alert} />}
    </Row>
  );
}

export function Pending({ overview }: { overview: Overview }): ReactElement {
  const { harms, rejections, otherAlerts, rolling, toApprove, toConfirm, toApply, stopped, gaps, isLoading } = overview;
  const alertRow = (alert: Alert): ReactElement => (
    <AlertRow key={keyOf(alert)} project={alert.project} alert={alert} />
  );
  const alerts = [
    ...harms.map(alertRow),
    ...rejections.map((alert) => <RejectionAlertRow key={keyOf(alert)} alert={alert} />),
    ...otherAlerts.map(alertRow),
  ];
  return (
    <>
      <RowPanel title="Needs attention" rows={alerts} urgent={harms.length + rejections.length} />
      <Gaps gaps={gaps} />
      {alerts.length === 0 &&
        gaps.length === 0 &&
        (isLoading ? <Loading /> : <Notice tone="good">No alert is open in your projects.</Notice>)}
      <RowPanel
        title="Rollouts in progress"
        rows={rolling.map((one) => (
          <RolloutRow key={keyOf(one)} change={one} />
        ))}
      />
      <RowPanel
        title="Waiting for you"
        rows={[
          ...[...toApprove, ...toConfirm].map((one) => <RequestRow key={keyOf(one)} change={one} />),
          ...toApply.map((one) => <RequestRow key={`own ${keyOf(one)}`} change={one} isOwn />),
        ]}
      />
      <RowPanel
        title="Your stopped requests"
        rows={stopped.map((one) => (
          <RequestRow key={keyOf(one)} change={one} isOwn />
        ))}
      />
    </>
  );
}
