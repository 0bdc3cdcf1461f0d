// What a change keeps of the request from which it is derived. A replacement cannot give up its times, its plan
// or its duration, because the server carries those over.
import type { Schemas } from '../api/request';
import { givenPlan } from '../rollout/order';
import { duration } from '../rollout/plan';
import { localTime, utcTime } from '../ui/format';
import { FIRST_CHOICE, type Choice } from './choice';

export type Terms = Pick<
  Schemas['ChangeRequest'],
  'not_before' | 'not_after' | 'plan' | 'waive' | 'for_seconds' | 'starts_by_itself'
>;

/** A time that has passed is not kept: the change would be applied at once, or refused. */
export function keptTerms(terms: Partial<Schemas['ChangeRequest']>, now: number): Terms {
  const { not_before, not_after, waive, for_seconds } = terms;
  const plan = givenPlan(terms);
  const ifAhead = (time?: string): string | undefined => (time && Date.parse(time) > now ? time : undefined);
  const starts_by_itself = terms.starts_by_itself && !not_before;
  return { not_before: ifAhead(not_before), not_after: ifAhead(not_after), plan, waive, for_seconds, starts_by_itself };
}

export function firstChoice({ not_before = '', not_after = '', for_seconds, starts_by_itself }: Terms): Choice {
  if (!not_before && !not_after && !for_seconds && !starts_by_itself) return FIRST_CHOICE;
  return {
    ...FIRST_CHOICE,
    name: not_before ? 'schedule' : not_after ? 'propose' : 'now',
    from: localTime(not_before),
    until: localTime(not_after),
    startsByItself: starts_by_itself,
    duration: for_seconds ? duration(for_seconds) : undefined,
  };
}

/** The time of an input. It shows only minutes, so a kept time stays exact until the user changes it. */
export const exactTime = (local: string, kept?: string): string | undefined =>
  kept && localTime(kept) === local ? kept : utcTime(local);
