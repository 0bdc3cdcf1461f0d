// Which scheduled steps have become stale, and after which changes the console offers to schedule them again.
import type { Schemas } from '../api/request';
import { isOn } from './definition';
import { subjectOf } from './statements';

type Request = Schemas['ChangeRequest'];

export const RESUMABLE =
  'Once this change is made, you can schedule the steps again on the new rules, with their times.';

const slotOf = ({ not_before, targets }: Request): string => JSON.stringify([not_before, targets]);

const isRenewed = (step: Request, open: Request[]): boolean =>
  open.some((one) => one.id > step.id && !one.follows?.includes(step.id) && slotOf(one) === slotOf(step));

/** The stale steps for these keys, in the order of their times. A step whose time a later request has taken is left out. */
export function stoppedSteps(open: Request[], keys: string[]): Request[] {
  return open
    .filter(({ stale, not_before }) => stale && not_before)
    .filter(({ targets }) => targets.some(({ kind, name }) => kind === 'config' && keys.includes(name)))
    .filter((step) => !isRenewed(step, open))
    .toSorted((a, b) => Date.parse(a.not_before ?? '') - Date.parse(b.not_before ?? '') || a.id - b.id);
}

/** Whoever schedules the step of another author again can no longer approve it. */
export function isBestLeftToAuthor(old: Request, actor: string, approvalsNeeded = 0): boolean {
  return old.created_by !== actor && approvalsNeeded > 0;
}

/** The keys of the flags that a change edits. Whoever kills a flag or turns it off wants its steps to stop. */
export function resumableKeys(effects: Schemas['Effect'][] = []): string[] {
  return effects.flatMap(({ kind, name, before = {}, after }) => {
    if (kind !== 'config' || !(after instanceof Object && 'variants' in after)) return [];
    const next = JSON.stringify(after);
    const isStopped = isOn(JSON.stringify(before)) && !isOn(next);
    return subjectOf(next) === 'flag' && !isStopped ? [name.split('/').slice(2).join('/')] : [];
  });
}
