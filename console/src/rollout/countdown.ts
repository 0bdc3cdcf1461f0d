// The times at which a rollout or its guard can be stopped, as text.
import type { Schemas } from '../api/request';
import { duration } from './plan';

type Times = Pick<Schemas['Rollout'], 'phase' | 'deadline_at' | 'earliest_abort_at'>;

/** Rounded up, and 0 once the time has passed. */
export function secondsUntil(time: string, now: number): number {
  return Math.max(0, Math.ceil((Date.parse(time) - now) / 1000));
}

/** When a suspected failure can stop the change, or else when the present wait times out. */
export function stopCountdown(times: Times, action: 'abort' | 'undo the change', now: number): string | undefined {
  if (times.earliest_abort_at) {
    const left = secondsUntil(times.earliest_abort_at, now);
    return left > 0 ? `may ${action} in ${duration(left)}` : `may ${action} at any moment`;
  }

  if (!times.deadline_at || times.phase === 'baking') return undefined;
  return `times out in ${duration(secondsUntil(times.deadline_at, now))}`;
}
