import { expect, test } from 'vitest';
import { notesOf } from './filter';
import { killRule } from './kill';
import { referenceText, withoutCopies } from './references';
import { servingInBrief, stateOf } from './words';

const member = referenceText('beta', '{"in":[{"var":"targetingKey"},["ann","bob"]]}');
const rule = `{"if":[${member},"on",{"fractional":[["on",25],["off",75]]}]}`;
const shown = (flag: string): unknown[] => [stateOf(flag), servingInBrief(flag), notesOf(flag)];

test.each([
  ['a segment', rule],
  ['everyone outside a segment', `{"if":[{"!":${member}},"on","off"]}`],
  ['a hand-written condition', `{"if":[{"or":[${member},{"var":"staff"}]},"on","off"]}`],
  ['nothing but a segment', member],
  ['a kill', killRule({ variant: 'off', kept: rule })],
])('a list says the same without the copies of a flag with %s', (_, targeting) => {
  const variants = '"variants":{"on":true,"off":false},"defaultVariant":"off"';
  const flag = `{"state":"ENABLED",${variants},"targeting":${targeting},"description":"The new cart"}`;
  expect(withoutCopies(flag)).not.toContain('ann');
  expect(shown(withoutCopies(flag))).toEqual(shown(flag));
});
