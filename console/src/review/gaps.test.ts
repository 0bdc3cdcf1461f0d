import { expect, test } from 'vitest';
import type { Schemas } from '../api/request';
import { diffOf, gapsOf, grouped, requestGaps } from './gaps';

const effect = (more: Partial<Schemas['Effect']>): Schemas['Effect'] => ({
  kind: 'config',
  action: 'update',
  name: 'shop/prod/limits',
  from_version: 1,
  ...more,
});

test.each<[Partial<Schemas['Effect']>, RegExp]>([
  [{ too_large: true }, /^limits in prod: .*too large/],
  [{ text: '+1', truncated: true }, /Only the start/],
  [{ from_version: undefined }, /no longer kept, or you may not read/],
  [{ after: {} }, /gives no differences/],
  [{ kind: 'schema', name: 'shop/retry', after: {} }, /^retry: /],
  [{ kind: 'environment', name: 'shop/*', text: 'may not read: 12' }, /^It changes 12 inherited documents/],
  [{ kind: 'policy', text: '--- not recorded (no document)\n+++ proposed\n+1' }, /earlier settings/],
])('%o is a gap', (more, words) => expect(gapsOf([effect(more)])).toEqual([expect.stringMatching(words)]));

test('a whole diff, an empty one and a new environment have no gap', () => {
  expect(gapsOf([effect({ text: '+1' }), effect({ text: '', patch: [] }), effect({ kind: 'environment' })])).toEqual(
    [],
  );
});

test('a cut diff does not hide behind a whole one with the same text', () => {
  const effects = [effect({ text: '+1', name: 'shop/dev/limits' }), effect({ text: '+1', truncated: true })];
  expect(gapsOf(effects)).toEqual([expect.stringMatching(/^limits in prod: /)]);
});

test('the cut diff of a text is made whole from the texts, unless one is missing or secret', () => {
  const cut = effect({ text: '-"a\\n"\n', truncated: true, before: 'a\n', after: 'b\n' });
  expect([diffOf(cut), gapsOf([cut])]).toEqual(['-"a\\n"\n+"b\\n"\n', []]);
  expect(grouped([cut, { ...cut, name: 'shop/dev/limits', after: 'c\n' }])).toHaveLength(2);
  for (const other of [
    { ...cut, before: undefined },
    { ...cut, after: 'guardian:secret:v1:x' },
  ])
    expect([diffOf(other), gapsOf([other]).length]).toEqual([cut.text, 1]);
});

test('an open request is whole only if its dry run has passed', () => {
  const open = { state: 'open', stale: false, effects: [effect({ text: '+1' })] };
  expect(requestGaps({ ...open, checks: [{ name: 'valid', passed: true, detail: '' }] })).toEqual([]);
  expect(requestGaps({ ...open, checks: [] })).toHaveLength(1);
  expect(requestGaps({ ...open, stale: true })[0]).toMatch(/stale/);
  expect(requestGaps({ ...open, state: 'applied', effects: [] })).toHaveLength(1);
});

test('a value that becomes secret may also have been replaced', () => {
  const before = { host: 'a' };
  const after = { host: 'guardian:secret:v1:x' };
  const sealing = effect({ before, after, text: '-  "host": "(hidden)"\n+  "host": "(secret)"' });
  const open = { state: 'open', stale: false, checks: [{ name: 'valid', passed: true, detail: '' }] };
  expect(requestGaps({ ...open, effects: [sealing] })).toEqual([
    expect.stringMatching(/^\/host of limits in prod: .*may also have been replaced/),
  ]);
  expect(requestGaps({ ...open, effects: [{ ...sealing, before: undefined }] })[0]).toMatch(/^limits in prod: /);
  expect(requestGaps({ ...open, effects: [{ ...sealing, before: after }] })).toEqual([]);
});
