import { expect, test } from 'vitest';
import { shortened, verbOf } from './effect';

test.each([
  ['delete', 'inherited', 'inherited again'],
  ['delete', 'removed', 'deleted'],
  ['delete', 'changed', 'changed'],
  ['delete', undefined, 'layer removed'],
  ['create', 'changed', 'changed'],
  ['create', 'created', 'created'],
  ['create', 'unchanged', 'layer added'],
])('%s with the effect %s reads "%s"', (kind, effect, verb) => {
  expect(verbOf({ kind, effect: effect ? { kind: effect, values: [], value_count: 0 } : undefined })).toBe(verb);
});

test('long values are cut around their first difference, and short ones stay whole', () => {
  const [head, tail] = ['😀'.repeat(70), 'z'.repeat(70)];
  expect(shortened(`${head}1${tail}`, `${head}2`)).toEqual([
    `…${'😀'.repeat(15)}1${'z'.repeat(44)}…`,
    `…${'😀'.repeat(15)}2`,
  ]);
  expect(shortened(undefined, tail)).toEqual(['', `${'z'.repeat(60)}…`]);
  const hosts = ['"orders-primary.prod.internal:1"', '"orders-primary.prod.internal:2"'];
  expect(shortened(...hosts)).toEqual(hosts);
});
