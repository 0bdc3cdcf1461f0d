// The rows of a list of troubles. Each links to its cause, and has its next step.
import { Fragment, Suspense, lazy, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { messageOf } from '../alerts/kinds';
import { Acknowledge, AlertSteps, AlertTitle, type AlertProps } from '../alerts/parts';
import { useIsAcrossProjects } from '../api/grants';
import { POLL_MS, useEnvironmentList, useOpenRequests, useRead, useReviewRefusals } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { authorsOf, isProposal } from '../changes/assistant';
import { CHANGE, StateBadge, pathOf, stopReason, subject, titleOf, type ChangeRequest } from '../changes/change';
import { servicesText } from '../changes/restarts';
import type { Rejection } from '../fleet/readers';
import { chainOf } from '../matrix/cells';
import { changeHref, configHref, fleetHref } from '../shell/links';
import { ProjectLink } from '../shell/ProjectLink';
import { At, Badge, Button, EnvironmentBadge, When } from '../ui/controls';
import { counted, sentence } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { Notice } from '../ui/states';
import { openLazily } from './openLazily';
import { SuspectChanges } from './SuspectChanges';
import type { Gap } from './useTrouble';
import './attention.css';

const StepOffer = lazy(() => import('../flags/offers'));

interface RowProps {
  icon: IconName;
  tone: 'bad' | 'warn' | 'accent';
  head: ReactNode;
  detail: ReactNode;
  below?: ReactNode;
  /** The buttons. */
  children: ReactNode;
}

export function Row({ icon, tone, head, detail, below, children }: RowProps): ReactElement {
  return (
    <li className={tone}>
      <Icon name={icon} />
      <div className="about">
        {head}
        <small>{detail}</small>
        {below}
      </div>
      <div className="row">{children}</div>
    </li>
  );
}

const COMPANY = {
  cause: 'This config is the likely cause. Rejected along with it:',
  suspect: 'It is not clear which config is the cause. Rejected for the same reason:',
  along: 'This config is probably not the cause. Rejected for the same reason, the likely cause first:',
};

/** The other configs that are rejected for the same reason. */
function Company({ place, rejection: { role, group } }: { place: ConfigPlace; rejection: Rejection }): ReactNode {
  if (role === 'alone') return null;
  return (
    <span className="line">
      {' '}
      {COMPANY[role]}
      {group
        .filter((key) => key !== place.key)
        .map((key, at) => (
          <Fragment key={key}>
            {at > 0 ? ', ' : ' '}
            <Link href={configHref({ ...place, key })}>{key}</Link>
          </Fragment>
        ))}
    </span>
  );
}

/** The open requests that change the config, since one of them may be the fix. */
function Pending({ place: { project, environment, key } }: { place: ConfigPlace }): ReactNode {
  const open = useOpenRequests(project);
  const layers = chainOf(environment, useEnvironmentList(project).data ?? []);
  const isNear = (one: ChangeRequest['targets'][number]): boolean =>
    one.kind === 'config' && one.name === key && layers.includes(one.environment ?? '');
  return open.data
    ?.filter(({ stale, targets }) => !stale && targets.some(isNear))
    .map((change) => (
      <span key={change.id} className="line">
        {' '}
        A request changes this config already:{' '}
        <Link href={changeHref(project, change.id)}>
          #{change.id} {titleOf(change)}
        </Link>{' '}
        <StateBadge change={change} />
      </span>
    ));
}

export function RejectionRow({ project, rejection }: { project: string; rejection: Rejection }): ReactElement {
  const { environment, key, summary, reason, role } = rejection;
  const place = { project, environment, key };
  const [isBusy, setBusy] = useState(false);
  const undo = async (): Promise<void> => {
    setBusy(true);
    await openLazily(async () => (await import('./undoRejected')).undoRejected(place, role === 'cause'));
    setBusy(false);
  };
  const head = (
    <div className="row">
      <Link href={configHref(place)}>
        <code>{key}</code>
      </Link>
      <EnvironmentBadge name={environment} />
      <Link className="alarm" href={fleetHref(project, { env: environment, key, state: 'rejected' })}>
        {summary}
      </Link>
    </div>
  );
  const detail = (
    <>
      {reason}
      <Company place={place} rejection={rejection} />
      <Pending place={place} />
    </>
  );
  return (
    <Row icon="alert" tone={role === 'along' ? 'warn' : 'bad'} head={head} detail={detail}>
      <Button
        icon="undo"
        aria-label={`Undo the change of ${key} in ${environment}`}
        aria-busy={isBusy}
        refusal={useReviewRefusals(place)('config:document:write')}
        onClick={() => isBusy || void undo()}
      >
        Undo
      </Button>
    </Row>
  );
}

function RequestHead({ change, children }: { change: ChangeRequest; children?: ReactNode }): ReactElement {
  return (
    <div className="row">
      <ProjectLink project={change.project} />
      <Link href={changeHref(change.project, change.id)}>
        #{change.id} {titleOf(change)}
      </Link>
      {children}
    </div>
  );
}

export function RolloutRow({ change }: { change: ChangeRequest }): ReactElement {
  // A list has no progress, so it does not tell a paused rollout from a running one.
  const call = request('get', CHANGE, { path: pathOf(change), query: { brief: true } });
  const { data, error } = useRead(call, POLL_MS);
  const { phase, detail } = data?.body.rollout ?? {};
  const halts: Record<string, [state: string, step: string]> = {
    paused: ['Paused', 'Resume or abort'],
    manual: ['Waits to be advanced', 'Advance or abort'],
    blocked: ['Blocked', 'See why'],
  };
  const [halt, step = 'Follow'] = halts[phase ?? ''] ?? [];
  // The button takes the place of the server's advice for the command line.
  const status = detail?.replace(/; [^;]*`guardian .*/, '');
  const progress = error ? `Its progress is unknown. ${sentence(error.message)}` : status && sentence(status);
  const badge = halt ? (
    <Badge tone="warn">
      {halt}: stage {change.stage} of {change.plan?.stages.length}
    </Badge>
  ) : data ? (
    <StateBadge change={data.body} />
  ) : (
    <Badge>
      Stage {change.stage} of {change.plan?.stages.length}
    </Badge>
  );
  return (
    <Row
      icon={halt ? 'pause' : 'rollout'}
      tone={halt || error ? 'warn' : 'accent'}
      head={<RequestHead change={change}>{badge}</RequestHead>}
      detail={[subject(change), progress].filter(Boolean).join(' · ')}
    >
      <Button to={changeHref(change.project, change.id)}>{step}</Button>
    </Row>
  );
}

export function RestartRow({ change }: { change: ChangeRequest }): ReactElement {
  const { project, id, guard } = change;
  return (
    <Row
      icon="clock"
      tone="accent"
      head={<RequestHead change={change} />}
      detail={
        <>
          {subject(change)} · waits for {servicesText(guard?.awaited)} until {guard && <At time={guard.ends_at} />}
        </>
      }
    >
      <Button to={changeHref(project, id)}>Follow</Button>
    </Row>
  );
}

export function RequestRow({ change, isOwn }: { change: ChangeRequest; isOwn?: boolean }): ReactElement {
  const isAcrossProjects = useIsAcrossProjects();
  const [state, step] = !isOwn
    ? [isProposal(change) ? 'Unconfirmed' : 'Waits for your approval', 'Review']
    : change.state === 'rejected'
      ? ['Rejected', 'See why']
      : change.stale
        ? ['Stale: it can no longer be applied', change.state === 'open' ? 'Edit or withdraw' : 'See why']
        : ['Ready for you to apply', 'Review and apply'];
  return (
    <Row
      icon="request"
      tone="accent"
      head={
        <RequestHead change={change}>
          <Badge tone={change.stale || change.state === 'rejected' ? 'warn' : 'accent'}>{state}</Badge>
        </RequestHead>
      }
      detail={
        <>
          {subject(change)} · {authorsOf(change)} · <When at={change.created_at} />
          {stopReason(change) && ` · ${stopReason(change)}`}
        </>
      }
    >
      {change.stale && !isAcrossProjects && (
        <Suspense>
          <StepOffer change={change} />
        </Suspense>
      )}
      <Button to={changeHref(change.project, change.id)}>{step}</Button>
    </Row>
  );
}

/** Stands for several rows of requests. */
export function RequestsRow({ changes, onShow }: { changes: ChangeRequest[]; onShow: () => void }): ReactElement {
  const head = <strong>{counted(changes.length, 'request')} wait for you</strong>;
  const titles = changes.map((change) => `#${change.id} ${titleOf(change)}`).join(' · ');
  return (
    <Row icon="request" tone="accent" head={head} detail={<span className="line clipped">{titles}</span>}>
      <Button onClick={onShow}>Show the requests</Button>
    </Row>
  );
}

export function AlertRow(props: AlertProps): ReactElement {
  const detail = (
    <>
      <When at={props.alert.created_at} /> · {messageOf(props.alert)}
    </>
  );
  return (
    <Row
      icon={props.alert.harm ? 'alert' : 'bell'}
      tone={props.alert.harm ? 'bad' : 'warn'}
      head={<AlertTitle {...props} />}
      detail={detail}
      below={<SuspectChanges {...props} />}
    >
      <AlertSteps {...props} />
      <Acknowledge {...props} />
    </Row>
  );
}

/** Says what is unknown, so that a page without trouble is not taken for a healthy one. */
export function Gaps({ gaps }: { gaps: Gap[] }): ReactNode {
  if (gaps.length === 0) return null;
  return (
    <Notice tone="warn">
      {gaps.map(({ subject, reason }) => (
        <p key={subject}>
          Trouble may be missing here: {subject} could not be fully checked. {sentence(reason)}
        </p>
      ))}
    </Notice>
  );
}
