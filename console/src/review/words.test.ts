import { expect, test } from 'vitest';
import type { Schemas } from '../api/request';
import { bindingChanges, bindingSentences } from './bindings';
import { changedFields } from './fields';
import { stopsOf } from './stops';

const effect = (more: Partial<Schemas['Effect']>): Schemas['Effect'] => ({
  kind: 'config',
  action: 'update',
  name: 'shop/prod/a/b',
  ...more,
});

test('fields are named where a hunk hides their parents', () => {
  const text = '@@ -90,7 +90,7 @@\n';
  const patch = [{ op: 'replace', path: '/routes/r~11/auth' }];
  expect(changedFields(effect({ text, patch }))).toEqual(['/routes/r~11/auth']);
  expect(changedFields(effect({ text: '@@ -1,7 +1,7 @@\n', patch }))).toEqual([]);
  expect(changedFields(effect({ text, patch: [{ op: 'add', path: '/port' }] }))).toEqual([]);
});

test('changes to schemas and modes are told in words', () => {
  const form = (schema: string | null, mode = 'replace'): object => ({ schema, mode });
  const forms = effect({
    kind: 'project',
    name: 'shop (bindings and modes)',
    before: { 'base/a/b': form('db'), 'base/c': form('old'), 'dev/d': form('db') },
    after: { 'base/a/b': form(null), 'base/c': form('db@2'), 'dev/d': form('db', 'merge') },
  });
  const changes = bindingChanges([forms, effect({ unbound: true })], [{ environment: 'prod', key: 'a/b' }]);
  expect(bindingSentences(changes)).toEqual([
    'These configs lose the schema db: a/b in base.',
    expect.stringContaining('get the schema db@2 instead of the schema old: c in base.'),
    'These configs are merged with what they inherit from now on: d in dev.',
    'These configs lose their inherited schema: a/b in prod.',
  ]);
});

test('the warnings about scheduled requests become one list, and others stay', () => {
  const stops = [
    { id: 7, not_before: '2026-12-31T16:20:00.000Z', unless_aborted: false },
    { id: 8, unless_aborted: true },
  ];
  const other = { code: 'overtaken', message: 'something new' };
  const warnings = [...stops.map((stopped) => ({ ...other, stopped })), { ...other, stopped_total: 9 }, other];
  expect(stopsOf(warnings)).toEqual({ stops, total: 9, others: [other] });
});
