// The parts of an alert that the page Alerts and the first page of a project share.
import { Suspense, lazy, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useAction } from '../api/action';
import { useIsAcrossProjects } from '../api/grants';
import { reload, useAutomaticEnvironments, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send, useActor } from '../api/session';
import { ProjectLink } from '../shell/ProjectLink';
import { Button, EnvironmentBadge } from '../ui/controls';
import { announce, tell } from '../ui/dialogs';
import { Failure } from '../ui/states';
import { ALERTS, leadOf } from './kinds';

const RequestSteps = lazy(() => import('./RequestSteps'));

export interface AlertProps {
  project: string;
  alert: Schemas['Alert'];
}

export function AlertTitle({ project, alert }: AlertProps): ReactElement {
  const lead = leadOf(project, alert);
  return (
    <div className="row">
      <ProjectLink project={project} />
      {lead ? <Link href={lead.cause}>{lead.title}</Link> : alert.kind}
      {alert.environment && <EnvironmentBadge name={alert.environment} />}
    </div>
  );
}

/** The buttons for what to do next. Those of a change request need a request each, so only open alerts have them. */
export function AlertSteps({ project, alert }: AlertProps): ReactNode {
  const lead = leadOf(project, alert);
  const isBrief = useIsAcrossProjects();
  if (!lead || alert.state === 'resolved') return null;
  const link = <Button to={lead.cause}>{lead.step}</Button>;
  if (isBrief || !lead.hasSequel || !alert.change_request || alert.state !== 'open') return link;
  return (
    <Suspense fallback={link}>
      <RequestSteps project={project} id={alert.change_request} fallback={link} />
    </Suspense>
  );
}

export function Acknowledge({ project, alert }: AlertProps): ReactElement {
  const actor = useActor();
  const refusals = useRefusals({ project, environment: alert.environment ?? undefined });
  const sending = useAction({
    mutationFn: () => send(request('post', `${ALERTS}/{alert}/acknowledge`, { path: { project, alert: alert.id } })),
    onSuccess: () => announce('The alert is acknowledged.'),
    onError: (error) => tell('The alert is not acknowledged', <Failure error={error} />),
    onSettled: reload,
  });
  const isBrief = useIsAcrossProjects();
  const isAutomatic = useAutomaticEnvironments(isBrief ? undefined : project).includes(alert.environment ?? '');
  // Without the policies, the server's answer tells.
  const needsOther = alert.kind === 'emergency_change' && alert.actor === actor && !isAutomatic && !isBrief;
  const isOwnStop = ['rollout_aborted', 'change_undone'].includes(alert.kind) && alert.actor === actor;
  return (
    <Button
      aria-label={`Acknowledge alert ${alert.id}${isBrief ? ` of ${project}` : ''}`}
      aria-busy={sending.isPending}
      refusal={
        (isOwnStop ? undefined : refusals('project:alert:acknowledge')) ??
        (needsOther && 'Another user has to acknowledge your emergency change.')
      }
      onClick={() => sending.mutate()}
    >
      Acknowledge
    </Button>
  );
}
