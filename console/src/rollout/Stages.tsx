// The stages and the guard of a plan as a track, with the progress of its rollout once that has started.
import { useEffect, useState, type ReactElement, type ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { counted } from '../ui/format';
import { Icon } from '../ui/Icon';
import { secondsUntil, stopCountdown } from './countdown';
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
  rollout: Props['rollout'],
  seconds: number,
  now: number,
): Pick<LegProps, 'state' | 'share' | 'text'> {
  if (guard.untested) return { state: 'pending', share: 1, text: 'Untested' };
  if (guard.state === 'passed') return { state: 'passed', share: 1, text: guard.reason ? 'Ended early' : 'Passed' };
  if (guard.state !== 'watching')
    return { state: 'stopped', share: 1, text: guard.state === 'undone' ? 'Undone here' : 'Failed' };

  const left = Math.min(seconds, secondsUntil(guard.ends_at, now));
  const countdown = (rollout && stopCountdown(rollout, 'undo the change', now)) ?? (left && `${duration(left)} left`);
  return { state: 'running', share: 1 - left / seconds, text: countdown ? `Watching: ${countdown}` : 'Watching' };
}

interface Props {
  plan: Plan;
  rollout?: Progress | null;
  guard?: Schemas['Guard'] | null;
  /** Before the start: the numbers of instances that the stages would have. */
  cohorts?: number[];
}

export function Stages({ plan, rollout, guard, cohorts }: Props): ReactElement {
  const now = useNow(!!rollout && rollout.phase !== 'ended');
  const notBegun =
    rollout && (rollout.skipped_bakes ? 'Skipped' : rollout.phase === 'ended' ? 'Never began' : 'Not begun');
  return (
    <ol className="stages" aria-label="Stages">
      {plan.stages.map((stage, at) => {
        const { state = 'pending', expected = cohorts?.[at] } = (!rollout?.skipped_bakes && rollout?.stages[at]) || {};
        const [text, share] =
          rollout && state === 'running'
            ? activity(stage, rollout, now)
            : state === 'pending'
              ? [notBegun, 0]
              : [state === 'passed' ? 'Passed' : 'Stopped here', 1];
        const size = expected ? `${state === 'pending' ? 'about ' : ''}${counted(expected, 'instance')}` : undefined;
        return (
          <Leg key={at} state={state} mark={at + 1} share={share} title={cohortText(stage)} text={text}>
            {[size, `bake ${duration(stage.bake_seconds)}`, stage.manual && 'manual'].filter(Boolean).join(' · ')}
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
          {!rollout?.skipped_bakes && `a failure within ${duration(plan.guard_seconds)} undoes the change`}
        </Leg>
      )}
    </ol>
  );
}
