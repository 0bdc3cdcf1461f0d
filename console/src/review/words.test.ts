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
  const time = '2026-12-31T16:20:00.000Z';
  expect(
    stopsOf([
      `with this change, change request 7, which is scheduled for ${time}, can no longer be applied`,
      'with this change, change request 8, which is scheduled, can no longer be applied, unless the rollout is aborted',
      'this change stops 9 scheduled requests in all',
      'something new',
    ]),
  ).toEqual({
    stops: [
      { id: 7, time, isConditional: false },
      { id: 8, isConditional: true },
    ],
    total: 9,
    others: ['something new'],
  });
});
