import { expect, test } from 'vitest';
import type { Schemas } from '../api/request';
import { requestsAhead } from './queue';

const ENVIRONMENTS = [{ name: 'base' }, { name: 'dev', base: 'base' }, { name: 'prod', base: 'base' }];
const EFFECTS = [{ kind: 'config', name: 'shop/prod/cart/limits' }] as Schemas['Effect'][];

test.each<[Partial<Schemas['ChangeRequest']>, string, string, boolean]>([
  [{ state: 'rolling' }, 'prod', 'cart/limits', true],
  [{ state: 'rolling' }, 'base', 'cart/limits', true],
  [{ state: 'rolling' }, 'dev', 'cart/limits', false],
  [{ state: 'rolling' }, 'prod', 'cart', false],
  [{ starts_by_itself: true, ready: true }, 'prod', 'cart/limits', true],
  [{ starts_by_itself: true }, 'prod', 'cart/limits', false],
  [{ ready: true }, 'prod', 'cart/limits', false],
])('%o for %s/%s is ahead: %s', (more, environment, name, isAhead) => {
  const other = { targets: [{ kind: 'config', environment, name }], ...more } as Schemas['ChangeRequest'];
  expect(requestsAhead([other], EFFECTS, ENVIRONMENTS)).toEqual(isAhead ? [other] : []);
});
