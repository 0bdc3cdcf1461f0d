import { expect, test } from 'vitest';
import type { ChangeRequest } from '../changes/change';
import { isBestLeftToAuthor } from './stopped';
import { reachInWords, servingInFull } from './words';

const step = { id: 1, created_by: 'ann', stale: true, not_before: '2030-01-01' } as ChangeRequest;

test('a step that needs approval is left to its author', () => {
  expect(isBestLeftToAuthor(step, 'ben', 1)).toBe(true);
  expect(isBestLeftToAuthor(step, 'ben', 0)).toBe(false);
  expect(isBestLeftToAuthor(step, 'ann', 1)).toBe(false);
});

test('the environments of a new flag are named', () => {
  const all = [{ name: 'default' }, { name: 'dev' }, { name: 'prod', base: 'dev' }];
  expect(reachInWords(all, ['dev'])).toBe(
    'It will be in dev, prod. The environment default is empty, and is left out.',
  );
  expect(reachInWords(all, ['default', 'dev'])).toBe('It will be in default, dev, prod.');
});

test('100% leaves out contexts without a key', () => {
  const flag = { variants: { on: true, off: false }, defaultVariant: 'off', targeting: { fractional: [['on', 100]] } };
  expect(servingInFull(JSON.stringify({ ...flag, state: 'ENABLED' }))).toContain('without a targetingKey get off.');
  expect(servingInFull(JSON.stringify({ ...flag, state: 'DISABLED' }))).not.toContain('targetingKey');
});
