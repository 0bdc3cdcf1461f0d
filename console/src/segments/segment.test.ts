import { expect, test } from 'vitest';
import { audienceChangeInWords, segmentInWords } from '../flags/words';
import { mergedSegment, segmentFault, segmentOf, segmentText } from './segment';

const PREMIUM = '{"condition":{"===":[{"var":"premium"},true]}}';
const list = (...users: string[]): string => JSON.stringify({ users });

test.each([
  [list(), 'Nobody: the list is empty.'],
  [list('007', '42'), 'Users whose targetingKey is one of “007”, “42”.'],
  [list(' a', ''), 'Users whose targetingKey is one of “ a”, “”.'],
  ['{"description":"Staff","attribute":"email","users":["a@b"]}', 'Users whose email is one of “a@b”.'],
  [PREMIUM, 'Users for whom premium is true.'],
  ['{"condition":{"or":[{"var":"a"},1.50]}}', 'Users for whom a hand-written condition holds.'],
])('%s reads "%s", and its form gives the same text', (document, words) => {
  expect([segmentInWords(document), segmentText(segmentOf(document))]).toEqual([words, document]);
});

test('a typed list loses empty lines, spaces and repetitions, and replaces the condition', () => {
  expect(segmentText({ ...segmentOf(PREMIUM), kind: 'users', users: ' ann\r\n\n7\nann' })).toBe(list('ann', '7'));
});

test('an unfinished condition is a fault', () => {
  expect(segmentFault({ ...segmentOf(list('ann')), kind: 'condition' })).toContain('Name an attribute');
});

test.each([
  [list('b', 'c'), list('a', 'd'), list('d', 'c'), false],
  ['{"description":"x","users":["a","b"]}', PREMIUM, `{"description":"x",${PREMIUM.slice(1)}`, false],
  [list('a'), PREMIUM, list('a'), true],
  [list('a'), '{"attribute":"email","users":["a@b"]}', list('a'), true],
])('my %s and their %s merge into %s', (mine, theirs, both, isConflict) => {
  const { form, hasConflict } = mergedSegment(segmentOf(list('a', 'b')), segmentOf(mine), segmentOf(theirs));
  expect([segmentText(form), hasConflict]).toEqual([both, isConflict]);
});

test('a change names who joins and who leaves, however long the list is', () => {
  const users = Array.from({ length: 50 }, (_, at) => `user-${at}`);
  expect(audienceChangeInWords(list(...users, 'ann'), list(...users, 'ben'))).toEqual([
    'Adds “ben”.',
    'Removes “ann”.',
  ]);
});
