// The order in which a rollout takes its environments: its words, and the plan as it was before it got that order.
import type { Schemas } from '../api/request';
import { duration, isEveryone, type Plan } from './plan';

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
