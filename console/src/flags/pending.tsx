// The open change requests that will change a flag: proposed, scheduled or rolling out.
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { useEnvironments, useOpenRequests, useRead } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { send, useActor } from '../api/session';
import { CHANGE, StateBadge, pathOf, subject, titleOf, type ChangeRequest } from '../changes/change';
import { changeHref } from '../shell/links';
import { At, Button } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Section } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { chainOf } from './heirs';
import { ScheduleAgain } from './offers';
import { stoppedSteps } from './stopped';
import { outlineOf } from './words';

interface Pending {
  query: UseQueryResult<ChangeRequest[]>;
  /** The requests for a flag in an environment or its bases, in the order of their times. */
  of: (environment: string, key: string) => ChangeRequest[];
}

const timeOf = ({ not_before }: ChangeRequest): number => (not_before ? Date.parse(not_before) : 0);

export function usePending(project: string): Pending {
  const environments = useEnvironments(project);
  const query = useOpenRequests(project);
  // A stale step stays listed, because its author still expects it.
  const open = (query.data ?? [])
    .filter(({ stale, not_before }) => !stale || not_before)
    .toSorted((a, b) => timeOf(a) - timeOf(b) || a.id - b.id);
  const of = (environment: string, key: string): ChangeRequest[] => {
    const chain = chainOf(environments, environment);
    return open.filter(
      ({ targets, impact }) =>
        impact.environments.includes(environment) &&
        targets.some((one) => one.kind === 'config' && one.name === key && chain.includes(one.environment ?? '')),
    );
  };
  return { query, of };
}

/** Says which pending changes the page cannot place. */
export function PendingGaps({ pending: { query } }: { pending: Pending }): ReactNode {
  if (query.error) return <Notice tone="warn">Pending changes cannot be shown: {query.error.message}</Notice>;
  return query.data
    ?.filter(({ stale, targets, target_count }) => !stale && target_count > targets.length)
    .map(({ project, id }) => (
      <Notice key={id}>
        <p>
          <Link href={changeHref(project, id)}>Request #{id}</Link> changes so many configs that this page may not mark
          all its flags.
        </p>
      </Notice>
    ));
}

function askToEnd(change: ChangeRequest, action: 'withdraw' | 'reject', verb: string, later: ChangeRequest[]): void {
  ask({
    title: `${verb} #${change.id}?`,
    submit: verb,
    tone: 'danger',
    done: `#${change.id} is ${action === 'withdraw' ? 'withdrawn' : 'rejected'}.`,
    content: (
      <>
        <p>It will not change {subject(change)}. A request that has ended cannot be opened again.</p>
        {later.length > 0 && (
          <Notice tone="warn">
            Later steps build on this one, and will not run either: {later.map(({ id }) => `#${id}`).join(', ')}.
            Schedule them again if you want them.
          </Notice>
        )}
      </>
    ),
    action: () => send(request('post', `${CHANGE}/${action}`, { path: pathOf(change) })),
  });
}

function Step({
  change,
  place,
  all,
}: {
  change: ChangeRequest;
  place: ConfigPlace;
  all: ChangeRequest[];
}): ReactElement {
  const { project, id, not_before, stale, state } = change;
  const detail = useRead(request('get', CHANGE, { path: pathOf(change) }));
  const { effects = [], actions } = detail.data?.body ?? {};
  const at = effects.findIndex(({ name }) => name === `${project}/${place.environment}/${place.key}`);
  const after = at < 0 ? undefined : detail.data?.raw('effects', at, 'after');
  const [action, verb] =
    useActor() === change.created_by ? (['withdraw', 'Withdraw'] as const) : (['reject', 'Reject'] as const);
  const later = all.filter((other) => !other.stale && other.follows?.includes(id));
  const refusal = actions
    ? !actions.includes(action) && 'Only its author or an approver can end it.'
    : 'Checking your rights…';
  return (
    <li className="panel flag-rule">
      <div className="row">
        <strong>{not_before ? <At time={not_before} /> : 'Not scheduled'}</strong>
        <StateBadge change={change} />
        {state === 'open' && !change.ends && !detail.error && (
          <span className="push">
            <Button
              aria-label={`${verb} #${id}`}
              refusal={refusal}
              onClick={() => askToEnd(change, action, verb, later)}
            >
              {verb}
            </Button>
          </span>
        )}
      </div>
      {stale ? <p>It will not run: the flag or an earlier step has changed.</p> : after && <p>{outlineOf(after)}</p>}
      <Link href={changeHref(project, id)}>
        #{id} {titleOf(change)}
      </Link>
      {detail.error && <Failure error={detail.error} retry={detail.refetch} />}
    </li>
  );
}

export function ComingChanges({ place, actions }: { place: ConfigPlace; actions: ReactNode }): ReactElement {
  const pending = usePending(place.project);
  const changes = pending.of(place.environment, place.key);
  const live = changes.filter(({ stale }) => !stale);
  const stopped = changes.filter(({ stale }) => stale);
  const renewable = stoppedSteps(changes, [place.key]);
  const list = (some: ChangeRequest[]): ReactNode =>
    some.length > 0 && (
      <ol className="stack">
        {some.map((change) => (
          <Step key={change.id} change={change} place={place} all={pending.query.data ?? []} />
        ))}
      </ol>
    );
  return (
    <Section
      title="Coming changes"
      actions={actions}
      summary={
        changes.some(({ state }) => state === 'rolling')
          ? 'Other changes to the flag wait until its rollout ends or is aborted.'
          : live.some(({ ends }) => !ends)
            ? 'A kill, or another change to the same values, stops these. You can then schedule them again.'
            : live.length === 0 && pending.query.data && 'No change is scheduled or proposed.'
      }
    >
      <PendingGaps pending={pending} />
      {list(live)}
      {stopped.length > 0 && (
        <div className="row">
          <h3>Steps that will not run</h3>
          {renewable.length > 0 && (
            <span className="push">
              <ScheduleAgain stopped={renewable} />
            </span>
          )}
        </div>
      )}
      {list(stopped)}
    </Section>
  );
}
