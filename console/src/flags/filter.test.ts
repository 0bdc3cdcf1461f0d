import { expect, test } from 'vitest';
import type { Layer } from '../config/source';
import { MASK } from '../json/secret';
import { matchesFlag, notesOf, type FlagFilter } from './filter';

const NOW = Date.parse('2027-01-01T00:00:00Z');

function config(days: number, fields: object): Layer {
  const meta = { updated_at: new Date(NOW - days * 86_400_000).toISOString() } as Layer['meta'];
  return { meta, text: JSON.stringify({ state: 'ENABLED', variants: { on: true, off: false }, ...fields }) };
}

const matches = (filter: Partial<FlagFilter>, ...configs: Layer[]): boolean =>
  matchesFlag({ text: '', state: '', age: '', ...filter }, 'cart/one-click', configs, NOW);

test('each word must be in the key, the description or the metadata of some environment', () => {
  const configs = [config(0, { description: 'Skips the "basket" (EU)' }), config(0, { metadata: { team: 'Pay' } })];
  for (const text of ['ONE-click', '"basket" (eu', 'team: pay', 'cart  pay skips'])
    expect(matches({ text }, ...configs), text).toBe(true);
  for (const text of ['cart search', 'enabled', 'c.rt']) expect(matches({ text }, ...configs), text).toBe(false);
});

test('notes keep their numbers, and neither show nor match ciphertext', () => {
  expect(notesOf('{"metadata":{"id":9007199254740993,"a":true}}')).toEqual(['id: 9007199254740993', 'a: true']);
  const sealed = config(0, { description: 'guardian:secret:v1:abc', metadata: { pin: 'guardian:secret:v1:abc' } });
  expect(notesOf(sealed.text)).toEqual([MASK, `pin: ${MASK}`]);
  expect(matches({ text: 'abc' }, sealed)).toBe(false);
  expect(notesOf('null')).toEqual([]);
});

test('one environment with the state is enough, and a killed flag is not on', () => {
  const configs = [config(0, { state: 'DISABLED' }), config(0, { targeting: { if: ['killed', 'off', null] } })];
  expect(['on', 'disabled', 'killed'].map((state) => matches({ state }, ...configs))).toEqual([false, true, true]);
});

test('the age is that of the last change in any environment', () => {
  const configs = [config(400, {}), config(31, {})];
  const ages = ['within-7d', 'over-30d', 'over-90d'];
  expect(ages.map((age) => matches({ age }, ...configs))).toEqual([false, true, false]);
  expect(ages.map((age) => matches({ age }, config(7, {})))).toEqual([true, false, false]);
});
