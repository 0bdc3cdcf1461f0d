import { expect, test } from 'vitest';
import { cohortSizeText, cohortsOf, givenPlan, isAdded, orderText, skippedText } from './order';
import type { Plan, Stage } from './plan';

const stage = (percent: number, ...environments: string[]): Stage => ({
  percent,
  bake_seconds: 60,
  ...(environments.length > 0 && { environments }),
});
const GIVEN: Plan = { stages: [stage(5), stage(100)], guard_seconds: 300 };
const ORDERED: Plan = {
  ...GIVEN,
  stages: [stage(5, 'dev', 'qa'), stage(100, 'dev', 'qa'), stage(5, 'prod'), stage(100)],
};
const ORDER = { environments: [['dev', 'qa'], ['prod']], bake_seconds: 240, skipped: [] };

test('an order has words for its environments, and for those that it skips', () => {
  expect(orderText(ORDER)).toBe('It goes to dev and qa, then to prod. Its stages take at least 4m.');
  expect(skippedText(ORDER)).toBeUndefined();

  const skipping = { environments: [], bake_seconds: 120, skipped: ['dev', 'qa'] };
  expect(orderText(skipping)).toBeUndefined();
  expect(skippedText(skipping)).toContain('No instance reads the change in dev, qa,');
});

test('another request gets the plan without the order of the server', () => {
  expect(givenPlan({ plan: ORDERED, given_plan: GIVEN })).toBe(GIVEN);
  expect(givenPlan({ plan: ORDERED })).toBe(ORDERED);
});

test('a form shows no counts of other stages than its own', () => {
  expect(cohortsOf(GIVEN, [1, 4])).toEqual([1, 4]);
  expect(cohortsOf({ stages: [stage(5)] }, [1, 4])).toEqual([1, 4]);
  expect(cohortsOf(GIVEN, [1, 2, 3, 6])).toEqual([]);
});

test('a stage counts only the instances of its own environments', () => {
  const sizes = (stages: Stage[], counts: number[]) => stages.map((_, at) => cohortSizeText(stages, counts, at));
  expect(sizes(ORDERED.stages, [2, 4, 5, 9])).toEqual(['2 instances', '4 instances', '1 instance', '9 instances']);
  expect(sizes(ORDERED.stages, [2, 4, 4, 4])[2]).toBeUndefined();
  expect(sizes([stage(5), stage(50, 'prod')], [2, 6])[1]).toBe('6 instances with the earlier stages');
});

test('only a stage that the given plan lacks is an added one', () => {
  const added = ({ stages }: Plan, given?: Plan) => stages.map((one) => isAdded(one, given));
  expect(added(ORDERED)).not.toContain(true);
  expect(added(ORDERED, GIVEN)).not.toContain(true);
  expect(added(ORDERED, { stages: [stage(100)] })).toEqual([true, false, true, false]);

  const placed = [stage(5, 'dev'), stage(100)];
  expect(added({ stages: placed.toSpliced(1, 0, stage(5, 'prod')) }, { stages: placed })).toEqual([false, true, false]);
});
