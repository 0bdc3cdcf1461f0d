// The stages and the guard of a plan as a track, with the progress of its rollout once that has started.
import { useEffect, useState, type ReactElement, type ReactNode } from 'react';
import type { Schemas } from '../api/request';
import type { ChangeRequest } from '../changes/change';
import { Badge } from '../ui/controls';
import { Icon } from '../ui/Icon';
import { secondsUntil, stopCountdown } from './countdown';
import { skipsBakesAtStart } from './expectation';
import { cohortSizeText, isAdded } from './order';
import { cohortText, duration, type Plan, type Stage } from './plan';

type Progress = Schemas['Rollout'];

function useNow(isTicking: boolean): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (!isTicking) return;
    const timer = setInterval(() => setNow(Date.now()), 500);
    return () => clearInterval(timer);
  }, [isTicking]);
  return now;
}

/** What the running stage does, and the share of its bake that has passed. */
function activity({ bake_seconds }: Stage, rollout: Progress, now: number): [text: string, baked: number] {
  const { phase, bake_ends_at } = rollout;
  const left = bake_ends_at ? Math.min(bake_seconds, secondsUntil(bake_ends_at, now)) : undefined;
  const baked = left === undefined ? 0 : 1 - left / Math.max(bake_seconds, 1);

  const name = phase === 'manual' ? 'Waits for Advance' : phase.charAt(0).toUpperCase() + phase.slice(1);
  const countdown = stopCountdown(rollout, 'abort', now) ?? (phase === 'baking' && left && `${duration(left)} left`);
  return [countdown ? `${name}: ${countdown}` : name, phase === 'manual' ? 1 : baked];
}

interface LegProps {
  /** As the state of a stage. */
  state: string;
  mark: ReactNode;
  /** How much of it is done, from 0 to 1. */
  share: number;
  title: string;
  text: ReactNode;
  children: ReactNode;
}

function Leg({ state, mark, share, title, text, children }: LegProps): ReactElement {
  return (
    <li className={state} aria-current={state === 'running' ? 'step' : undefined}>
      <div className="track" aria-hidden="true">
        <b>{state === 'passed' ? <Icon name="check" /> : state === 'stopped' ? <Icon name="close" /> : mark}</b>
        <span>
          <span style={{ width: `${share * 100}%` }} />
        </span>
      </div>
      <div className="row">
        <strong>{title}</strong> <span className="doing">{text}</span>
      </div>
      <small>{children}</small>
    </li>
  );
}

function guarding(
  guard: Schemas['Guard'],
  rollout: Progress | undefined,
  seconds: number,
  now: number,
): Pick<LegProps, 'state' | 'share' | 'text'> {
  if (guard.untested) return { state: 'pending', share: 1, text: 'Untested' };
  if (guard.state === 'passed') return { state: 'passed', share: 1, text: guard.reason ? 'Ended early' : 'Passed' };
  if (guard.state === 'waiting') return { state: 'running', share: 0, text: 'Waits for a restart' };
  if (guard.state !== 'watching')
    return { state: 'stopped', share: 1, text: guard.state === 'undone' ? 'Undone here' : 'Failed' };

  const left = Math.min(seconds, secondsUntil(guard.ends_at, now));
  const countdown = (rollout && stopCountdown(rollout, 'undo the change', now)) ?? (left && `${duration(left)} left`);
  return { state: 'running', share: 1 - left / seconds, text: countdown ? `Watching: ${countdown}` : 'Watching' };
}

/** A request that has started no longer names its readers, but its times show what a stage did. */
function isBakeSkipped({ impact, rollout, closed_at }: ChangeRequest, plan: Plan, at: number): boolean {
  if (!rollout) return skipsBakesAtStart(plan, impact);
  if (!rollout.at_start?.length) return false;

  const { state, started_at = '' } = rollout.stages[at] ?? {};
  const tookMs = Date.parse(rollout.stages[at + 1]?.started_at ?? closed_at ?? '') - Date.parse(started_at);
  return state === 'passed' && tookMs < 1000 * (plan.stages[at]?.bake_seconds ?? 0);
}

function guardText({ impact, rollout, guard }: ChangeRequest, seconds: number): string | undefined {
  const within = `within ${duration(seconds)}`;
  if (rollout?.skipped_bakes) return guard && `only an alarm ${within} undoes the change`;

  const needsStart = guard?.awaited?.length || (rollout ?? impact.readers)?.at_start?.length;
  return `a failure ${within}${needsStart ? ' of the first restart' : ''} undoes the change`;
}

export function Stages({ change, plan }: { change: ChangeRequest; plan: Plan }): ReactElement {
  const { rollout, guard, impact, given_plan } = change;
  const now = useNow(!!rollout && rollout.phase !== 'ended' && guard?.state !== 'waiting');
  const notBegun =
    rollout && (rollout.skipped_bakes ? 'Skipped' : rollout.phase === 'ended' ? 'Never began' : 'Not begun');
  const progress = rollout?.skipped_bakes ? undefined : rollout?.stages;
  const counts = progress?.map(({ expected }) => expected) ?? impact.readers?.stages ?? [];
  return (
    <ol className="stages" aria-label="Stages">
      {plan.stages.map((stage, at) => {
        const state = progress?.[at]?.state ?? 'pending';
        const [text, share] =
          rollout && state === 'running'
            ? activity(stage, rollout, now)
            : state === 'pending'
              ? [notBegun, 0]
              : [state === 'passed' ? 'Passed' : 'Stopped here', 1];
        const size = cohortSizeText(plan.stages, counts, at);
        const facts = [
          size && `${state === 'pending' ? 'about ' : ''}${size}`,
          isBakeSkipped(change, plan, at) ? 'no bake' : `bake ${duration(stage.bake_seconds)}`,
          stage.manual && 'manual',
        ];
        return (
          <Leg key={at} state={state} mark={at + 1} share={share} title={cohortText(stage)} text={text}>
            {facts.filter(Boolean).join(' · ')} {isAdded(stage, given_plan) && <Badge>added by Guardian</Badge>}
          </Leg>
        );
      })}
      {!!plan.guard_seconds && (
        <Leg
          title="Guard"
          mark={<Icon name="shield" />}
          {...(guard
            ? guarding(guard, rollout, plan.guard_seconds, now)
            : { state: 'pending', share: 0, text: notBegun })}
        >
          {guardText(change, plan.guard_seconds)}
        </Leg>
      )}
    </ol>
  );
}
