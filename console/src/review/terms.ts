// What a change keeps of the request from which it is derived. The server carries nothing over by itself.
import type { Schemas } from '../api/request';
import { localTime, utcTime } from '../ui/format';
import { FIRST_CHOICE, type Choice } from './choice';

export type Terms = Pick<Schemas['ChangeRequest'], 'not_before' | 'not_after' | 'plan' | 'waive'>;

/** A time that has passed is not kept: the change would be applied at once, or refused. */
export function keptTerms({ not_before, not_after, plan, waive }: Terms, now: number): Terms {
  const ifAhead = (time?: string): string | undefined => (time && Date.parse(time) > now ? time : undefined);
  return { not_before: ifAhead(not_before), not_after: ifAhead(not_after), plan, waive };
}

export function firstChoice({ not_before = '', not_after = '' }: Terms): Choice {
  if (!not_before && !not_after) return FIRST_CHOICE;
  const name = not_before ? 'schedule' : 'propose';
  return { ...FIRST_CHOICE, name, from: localTime(not_before), until: localTime(not_after) };
}

/** The time of an input. It shows only minutes, so a kept time stays exact until the user changes it. */
export const exactTime = (local: string, kept?: string): string | undefined =>
  kept && localTime(kept) === local ? kept : utcTime(local);
