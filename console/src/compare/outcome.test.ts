import { expect, test } from 'vitest';
import { outcomeOf } from './outcome';

test('only a key that changes in the target counts as promoted', () => {
  const promotion = { from: 'dev', to: 'prod', keys: ['a/b', 'c', 'd', 'e'], keep: [{ key: 'c', pointer: '/n' }] };
  const effects = [
    { kind: 'config', action: 'update', name: 'shop/prod/a/b' },
    { kind: 'config', action: 'update', name: 'shop/prod-eu/d' },
    { kind: 'config', action: 'update', name: 'shop/prod/c', text: '' },
    { kind: 'config', action: 'unchanged', name: 'shop/prod/e' },
  ];
  expect(outcomeOf(promotion, effects)).toEqual({ changed: ['a/b'], kept: ['c'], idle: ['d', 'e'] });
});
