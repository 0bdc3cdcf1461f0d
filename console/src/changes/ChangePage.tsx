// The review of one change request: its differences, checks, approvals and discussion.
import type { UseQueryResult } from '@tanstack/react-query';
import { useEffect, useMemo, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { request } from '../api/request';
import { useActor } from '../api/session';
import type { Reply } from '../api/transport';
import StepOffer from '../flags/offers';
import { RESUMABLE, resumableKeys } from '../flags/stopped';
import { AtStart } from '../review/AtStart';
import { Bindings, Diffs, Gaps, foldedCount } from '../review/Effects';
import { environmentsOf, gapsOf, isEffective, requestGaps } from '../review/gaps';
import { Readers } from '../review/readers';
import { Warnings } from '../review/Warnings';
import { OrderNotice } from '../rollout/OrderNotice';
import { duration } from '../rollout/plan';
import { Rollout } from '../rollout/Rollout';
import { SecretWarnings } from '../secrets/notices';
import { changeHref, configHref } from '../shell/links';
import { At, Button, EnvironmentBadges, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { sentence } from '../ui/format';
import { Facts, PageHead, Section } from '../ui/layout';
import { Loaded, Notice } from '../ui/states';
import { Ending } from './actions';
import { authorsOf, isProposal } from './assistant';
import { CHANGE, StateBadge, isTakenBack, subject, targetText, titleOf, type ChangeRequest } from './change';
import { Approvals, Checks } from './Checks';
import { ProposalNotice } from './Confirmation';
import { Discussion } from './Discussion';
import { WAITING_POLL_MS } from './restarts';
import { Sequel } from './Sequel';
import { EndNotice, EndNow, InForce } from './Temporary';
import { Stale, Waiting } from './Turn';
import './changes.css';

// The event stream reports only changes to what a request builds on, and none to the request itself.
const BRIEF_POLL_MS = 2000;
const ROLLING_POLL_MS = 1000;

/** The differences cost a dry run, so the request is read in full only when its brief form has changed. */
function useChange(
  project: string,
  id: number,
): [full: UseQueryResult<Reply<ChangeRequest>>, live: Partial<ChangeRequest>, lost: Error | null] {
  const path = { project, change: id };
  const full = useRead(request('get', CHANGE, { path }));
  const shown = full.data?.body;
  const isRolling = shown?.state === 'rolling' || shown?.guard?.state === 'watching';
  const isWaiting = shown?.guard?.state === 'waiting';
  const polled = useRead(
    request('get', CHANGE, { path, query: { brief: true } }),
    isRolling ? ROLLING_POLL_MS : isWaiting ? WAITING_POLL_MS : BRIEF_POLL_MS,
  );
  const brief = polled.data?.body;
  const digest = (one?: ChangeRequest): string | undefined =>
    one &&
    JSON.stringify([
      one.state,
      one.stale,
      one.ready,
      one.waits_for,
      one.starts_by_itself,
      one.not_before,
      one.approvals,
      one.comment_count,
      one.impact.environments,
      one.impact.policies,
      one.stage,
      one.rollout?.phase,
      one.guard,
      !!one.rollout?.still_running?.length,
    ]);
  const isBehind = brief && full.data && digest(brief) !== digest(full.data.body);
  const { refetch } = full;
  useEffect(() => {
    if (isBehind) void refetch({ cancelRefetch: false });
  }, [isBehind, brief, refetch]);
  // The progress changes too often for a full reading.
  const isNewer = brief?.rollout && brief.state === shown?.state && polled.dataUpdatedAt >= full.dataUpdatedAt;
  const live = isNewer
    ? {
        rollout: brief.rollout,
        stage: brief.stage,
        guard: brief.guard,
        ...(brief.actions && { actions: brief.actions }),
      }
    : {};
  return [full, live, (isRolling || isWaiting) && !full.error ? polled.error : null];
}

/** The editor, for the author of a request that changes one config. One that has ended as stale gives it a draft. */
function useRevision(change: ChangeRequest): string | undefined {
  const { project, id, state, stale, created_by, targets, target_count } = change;
  const [only] = targets;
  if (useActor() !== created_by || target_count > 1 || only?.kind !== 'config') return undefined;
  const start = state === 'open' ? { replaces: id } : stale && { from: id };
  return start
    ? configHref({ project, environment: only.environment ?? '', key: only.name }, start, 'edit')
    : undefined;
}

interface DifferencesProps {
  change: ChangeRequest;
  gaps: string[];
  onWhole: () => void;
}

function Differences({ change, gaps, onWhole }: DifferencesProps): ReactElement {
  const { effects = [], impact, targets } = change;
  const isLive = isEffective(change);
  const changed = environmentsOf(effects);
  const isCertain = isLive && gaps.length === 0 && changed.length > 0;
  const same = isCertain ? impact.environments.filter((name) => !changed.includes(name)) : [];
  const summary = isLive ? 'What each environment gets once the request is applied.' : 'What the request writes.';
  return (
    <Section title="Differences" summary={summary}>
      <Gaps gaps={gaps} />
      <Warnings of={impact} remedy={resumableKeys(effects).length > 0 && RESUMABLE} />
      {!change.rollout && <Readers readers={impact.readers} />}
      <AtStart readers={impact.readers} />
      {change.state === 'open' && <OrderNotice impact={impact} plan={change.plan} />}
      {isLive && <SecretWarnings effects={effects} />}
      <Bindings effects={effects} />
      <Diffs effects={effects} onWhole={onWhole} />
      {effects.length === 0 && <p>It names {targets.map(targetText).join(', ')}.</p>}
      {same.length > 0 && (
        <div className="row muted">
          No value changes in <EnvironmentBadges names={same} />
        </div>
      )}
    </Section>
  );
}

function facts(change: ChangeRequest): Record<string, ReactNode> {
  const { project, not_before, not_after, replaces, applied_revision, digest, guard } = change;
  const earlier = change.follows?.at(-1);
  const isOpen = change.state === 'open';
  return {
    Reaches:
      change.impact.environments.length > 0 ? (
        <EnvironmentBadges names={change.impact.environments} />
      ) : (
        'No environment'
      ),
    ...(not_before
      ? { 'Scheduled for': <At time={not_before} /> }
      : isOpen &&
        !isProposal(change) && {
          Schedule: `None: it ${change.starts_by_itself ? 'starts by itself' : 'is applied by hand'}`,
        }),
    ...(change.for_seconds && { Temporary: `For ${duration(change.for_seconds)} once it is applied` }),
    ...(((isOpen && !change.ends) || not_after) && {
      [not_after ? 'Not after' : 'Expires']: <At time={not_after ?? change.expires_at} />,
    }),
    ...(applied_revision && { Revision: applied_revision }),
    ...(guard?.undone_revision && { 'Undone in revision': guard.undone_revision }),
    ...(earlier && { Follows: <Link href={changeHref(project, earlier)}>#{earlier}</Link> }),
    ...(replaces && { Replaces: <Link href={changeHref(project, replaces)}>#{replaces}</Link> }),
    ...(!!change.waive?.length && { 'Waives the contracts of': change.waive.join(', ') }),
    Digest: <code title={digest}>{digest.slice(0, 16)}</code>,
  };
}

function Request({ change }: { change: ChangeRequest }): ReactElement {
  const revision = useRevision(change);
  const { project, id, effects } = change;
  const isOwn = useActor() === change.created_by;
  const [isUnfolded, setUnfolded] = useState(false);
  const [missing, folded] = useMemo(() => [gapsOf(effects ?? []), foldedCount(effects ?? [])] as const, [effects]);
  const gaps = [...requestGaps(change), ...missing];
  const isPartial = gaps.length > 0 || (folded > 0 && !isUnfolded);
  return (
    <>
      <PageHead
        title={titleOf(change)}
        beside={<span className="number">#{id}</span>}
        summary={
          <>
            <StateBadge change={change} /> <strong>{authorsOf(change)}</strong> proposed to change {subject(change)} ·{' '}
            <When at={change.created_at} />
          </>
        }
      >
        <CopyAs call={request('get', CHANGE, { path: { project, change: id } })} />
        <StepOffer change={change} />
        {revision && <Button to={revision}>Edit</Button>}
        {change.ends && <EndNow end={change} />}
        {change.state === 'open'
          ? isOwn && <Ending change={change} />
          : !isTakenBack(change) && <Sequel change={change} />}
      </PageHead>
      <ProposalNotice change={change} />
      {change.stale && <Stale change={change} isEditable={!!revision} />}
      <Waiting change={change} />
      {change.ends && !change.closed_at && <EndNotice end={change} />}
      {change.for_seconds && <InForce change={change} />}
      {change.plan && !change.confirmed_as && <Rollout change={change} plan={change.plan} />}
      <div className="request">
        <Differences change={change} gaps={gaps} onWhole={() => setUnfolded(true)} />
        <div className="stack aside">
          {change.state === 'open' && <Checks key={gaps.join()} change={change} isPartial={isPartial} />}
          {!change.confirmed_as && (!change.rollout || change.approvals.length > 0) && <Approvals change={change} />}
          <Facts facts={facts(change)} />
        </div>
        <Discussion change={change} />
      </div>
    </>
  );
}

export default function ChangePage({ project, id }: { project: string; id: number }): ReactElement {
  const [change, live, lost] = useChange(project, id);
  return (
    <>
      {!change.data && <PageHead title={`Change request #${id}`} />}
      {lost && <Notice tone="warn">The progress below is not current. {sentence(lost.message)}</Notice>}
      <Loaded query={change}>{({ body }) => <Request key={`${project} ${id}`} change={{ ...body, ...live }} />}</Loaded>
    </>
  );
}
