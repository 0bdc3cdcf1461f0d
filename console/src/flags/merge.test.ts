import { expect, test } from 'vitest';
import { definitionOf, editsOf, faultOf } from './definition';
import { edited } from './layer';
import { merged } from './merge';
import { referenceText } from './references';
import { flagInWords } from './words';

function flag(branches: string[], rest = 'off'): string {
  const targeting = branches.length > 0 ? `,"targeting":{"if":[${branches.join()}]}` : '';
  return `{"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"${rest}"${targeting}}`;
}

const is = (name: string, value = 'x', result = 'on'): string => `{"===":[{"var":"${name}"},"${value}"]},"${result}"`;
const list = (...users: string[]): string => `{"in":[{"var":"targetingKey"},${JSON.stringify(users)}]},"on"`;
const segment = (name: string, result = 'on'): string => `${referenceText(name)},"${result}"`;
const split = (on: number): string => `{"fractional":[["on",${on}],["off",${100 - on}]]}`;
const [A, B, C] = [is('a'), is('b'), is('c')];

function outcome(origin: string, mine: string, theirs: string): [string[], boolean] {
  const { form, hasConflict } = merged(origin, definitionOf(mine), theirs);
  return [flagInWords(edited(theirs, editsOf(theirs, form))), hasConflict];
}

test.each([
  ['two new rules', [A], [A, B], [A, C], [A, C, B]],
  ['my new first rule', [A], [B, A], [A, C], [B, A, C]],
  ['the same new rule', [], [A], [A], [A]],
  ['a removal and a new rule', [A, B], [B], [A, B, C], [B, C]],
  ['two removals', [A, B, C], [B, C], [A, B], [B]],
  ['edits of two rules', [A, B], [is('a', 'y'), B], [A, is('b', 'z')], [is('a', 'y'), is('b', 'z')]],
  ['a value and a result', [A], [is('a', 'y')], [is('a', 'x', 'off')], [is('a', 'y', 'off')]],
  ['a move and an edit', [A, B], [B, A], [is('a', 'y'), B], [B, is('a', 'y')]],
  ['edits of one list', [list('a', 'b')], [list('b', 'c')], [list('a', 'd')], [list('d', 'c')]],
  ['their rule and my fallback', [], [split(20)], [A], [A, split(20)]],
])('a merge keeps %s', (_, origin, mine, theirs, both) => {
  expect(outcome(flag(origin), flag(mine), flag(theirs))).toEqual([flagInWords(flag(both)), false]);
});

test.each([
  ['one value', [A], [is('a', 'y')], [is('a', 'z'), B], [is('a', 'y'), B]],
  ['my removal and their edit', [A, B], [B], [is('a', 'y'), B], [B]],
  ['my edit and their removal', [A, B], [is('a', 'y'), B], [B], [is('a', 'y'), B]],
  ['one new test with two results', [], [A], [is('a', 'x', 'off')], [A]],
  ['a result for a segment that I replaced', [segment('a')], [segment('b')], [segment('a', 'off')], [segment('b')]],
  ['two orders', [A, B, C], [B, A, C], [A, C, B], [B, A, C]],
  ['a list that would be empty', [list('a', 'b')], [list('a')], [list('b')], [list('a')]],
  ['two percentages', [], [split(20)], [split(5)], [split(20)]],
])('a merge reports a conflict, and prefers mine, for %s', (_, origin, mine, theirs, both) => {
  expect(outcome(flag(origin), flag(mine), flag(theirs))).toEqual([flagInWords(flag(both)), true]);
});

test('my variant for everyone else conflicts with their percentages', () => {
  expect(outcome(flag([], 'on'), flag([A]), flag([split(50)]))).toEqual([flagInWords(flag([A])), true]);
});

test('a rule whose variant they renamed needs a new choice', () => {
  const { form } = merged(flag([]), definitionOf(flag([A])), flag([]).replace('"on"', '"yes"'));
  expect(faultOf(form)).toBe('Rule 1: Choose what these users get.');
});
