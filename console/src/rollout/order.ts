// The order in which a rollout takes its environments: its words, and the plan as it was before it got that order.
import type { Schemas } from '../api/request';
import { counted } from '../ui/format';
import { duration, isEveryone, labelsText, type Plan, type Stage } from './plan';

export function orderText({ environments, bake_seconds }: Schemas['Order']): string | undefined {
  if (environments.length < 2) return undefined;
  const steps = environments.map((names) => names.join(' and ')).join(', then to ');
  return `It goes to ${steps}.${bake_seconds > 0 ? ` Its stages take at least ${duration(bake_seconds)}.` : ''}`;
}

export function skippedText({ skipped }: Schemas['Order']): string | undefined {
  if (skipped.length === 0) return undefined;
  return `No instance reads the change in ${skipped.join(', ')}, so it is not tested there before production.`;
}

/** The plan of a request, for another request. The server would take its own order for one that the author has chosen. */
export function givenPlan(request: Partial<Pick<Schemas['ChangeRequest'], 'plan' | 'given_plan'>>): Plan | undefined {
  return request.given_plan ?? request.plan;
}

/** The server's counts of instances, unless it has added or repeated stages, so that they belong to others. */
export function cohortsOf({ stages }: Plan, counts: number[] = []): number[] {
  const last = stages.at(-1);
  return counts.length === stages.length + Number(!last || !isEveryone(last)) ? counts : [];
}

/**
 * The size of a stage's cohort in words; nothing if it is empty. The server's counts include the earlier stages, also those
 * in other environments. Where these cannot be subtracted, the text says that it is a total.
 */
export function cohortSizeText(stages: Stage[], counts: (number | undefined)[], at: number): string | undefined {
  const total = counts[at];
  const own = stages[at]?.environments ?? [];
  if (!total) return undefined;
  if (own.length === 0) return counted(total, 'instance');

  const isElsewhere = ({ environments = [] }: Stage): boolean =>
    environments.length > 0 && !environments.some((name) => own.includes(name));
  const isHere = ({ environments = [] }: Stage): boolean =>
    environments.length > 0 && environments.every((name) => own.includes(name));
  const first = stages.findIndex((stage) => !isElsewhere(stage));
  if (!stages.slice(first, at).every(isHere)) return `${counted(total, 'instance')} with the earlier stages`;

  const size = total - (counts[first - 1] ?? 0);
  return size > 0 ? counted(size, 'instance') : undefined;
}

/**
 * Whether Guardian has added this stage of a request, because a policy demands it. It never adds a cohort that the given plan
 * has. A stage that it only repeats for each environment of an order does not count.
 */
export function isAdded(stage: Stage, given?: Plan): boolean {
  const isOrdered = !given?.stages.some(({ environments }) => environments?.length);
  const isSame = (other: Stage): boolean =>
    (other.percent ?? 100) === (stage.percent ?? 100) &&
    labelsText(other.selector) === labelsText(stage.selector) &&
    (isOrdered || String(other.environments ?? []) === String(stage.environments ?? []));
  return !!given && !given.stages.some(isSame);
}
