import { expect, test } from 'vitest';
import type { Schemas } from '../api/request';
import { expectation } from './expectation';
import type { Plan } from './plan';

const PLAN: Plan = { stages: [{ percent: 5, bake_seconds: 60 }, { bake_seconds: 90 }], untested: 'allow' };
const CHECK = { name: 'errors', server: 'main', query: 'errors' };

test.each<[Partial<Plan>, number, boolean, string]>([
  [{}, 2, true, 'about 2m 30s'],
  [{ guard_seconds: 300 }, 2, true, 'about 2m 30s'],
  [{ stages: [{ bake_seconds: 0 }] }, 2, true, 'a few seconds'],
  [{}, 0, true, 'skips the bakes'],
  [{ untested: undefined }, 0, true, 'skips the bakes'],
  [{ untested: 'refuse' }, 0, true, 'needs an instance'],
  [{}, 0, false, 'about 2m 30s'],
  [{ checks: [CHECK] }, 0, true, 'about 2m 30s'],
  [{ untested: undefined }, 0, false, 'needs an instance'],
  [{ stages: [{ bake_seconds: 60, manual: true }] }, 0, true, 'wait for Advance'],
])('%j with %i instances, automatic: %s, says "%s"', (more, instances, automatic, text) => {
  const readers = { instances } as Schemas['Readers'];
  expect(expectation({ ...PLAN, ...more }, { automatic, readers })).toContain(text);
});

test('the stages count once for each step of an order', () => {
  const order = { environments: [['dev'], ['prod']], bake_seconds: 300, skipped: [] as string[] };
  const readers = { instances: 2, order } as Schemas['Readers'];
  expect(expectation(PLAN, { readers })).toContain('about 5m');

  const stages = [{ bake_seconds: 60, environments: ['dev'] }, { bake_seconds: 60 }];
  expect(expectation({ ...PLAN, stages }, { readers })).toContain('about 2m');
});

test.each<[Partial<Plan>, boolean, string]>([
  [{}, true, 'skips the bakes, because only a restart'],
  [{}, false, 'about 2m 30s'],
  [{ checks: [CHECK] }, true, 'about 2m 30s'],
  [{ untested: 'refuse' }, true, 'needs an instance'],
])('%j for a value that is read at the start, automatic: %s, says "%s"', (more, automatic, text) => {
  const readers = { instances: 2, only_at_start: true } as Schemas['Readers'];
  expect(expectation({ ...PLAN, ...more }, { automatic, readers })).toContain(text);
});
