import { expect, test } from 'vitest';
import { cohortsOf, givenPlan, orderText, skippedText } from './order';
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
