// How long a rollout should take, in words.
import type { Schemas } from '../api/request';
import { duration, type Plan } from './plan';

type Impact = Pick<Schemas['Impact'], 'automatic' | 'readers'>;

/** A hint from the readers of this moment. The server decides when the rollout runs. */
export function skipsBakes({ stages, checks = [], untested }: Plan, { automatic, readers }: Impact = {}): boolean {
  const needsStages = checks.length > 0 || stages.some(({ manual }) => manual) || untested === 'refuse';
  return !!automatic && readers?.instances === 0 && !needsStages;
}

/** A hint like `skipsBakes`. These stages do run, so that each reader checks the change against its type. */
export function skipsBakesAtStart({ checks = [] }: Plan, { automatic, readers }: Impact = {}): boolean {
  return !!automatic && !!readers?.only_at_start && checks.length === 0;
}

/** Whether the plan would abort, because no running instance can test the change. */
export function refusesAtStart({ untested }: Plan, { readers }: Impact = {}): boolean {
  return untested === 'refuse' && !!readers?.only_at_start;
}

export function expectation(plan: Plan, impact: Impact): string {
  const { stages, untested } = plan;
  if (skipsBakes(plan, impact)) return 'No instance reads the change, so it skips the bakes, and nothing tests it.';
  if (impact.readers?.instances === 0 && untested !== 'allow') return 'It needs an instance that reads the change.';
  if (refusesAtStart(plan, impact)) return 'It needs an instance that can test the change without a restart.';
  if (stages.some(({ manual }) => manual)) return 'A manual stage will wait for Advance.';
  if (skipsBakesAtStart(plan, impact)) return 'It skips the bakes, because only a restart tests the change.';

  // The server repeats the stages for each step of an order, unless they name environments already.
  const isPlaced = stages.some(({ environments }) => environments?.length);
  const rounds = (!isPlaced && impact.readers?.order?.environments.length) || 1;
  const seconds = rounds * stages.reduce((sum, { bake_seconds }) => sum + bake_seconds, 0);
  return `It should take ${seconds > 0 ? `about ${duration(seconds)}` : 'a few seconds'}.`;
}
