import { expect, test } from 'vitest';
import { overlay } from '../json/merge';
import {
  definitionOf,
  edited,
  editedLayer,
  editsOf,
  faultOf,
  isOn,
  keepingKill,
  switched,
  type Definition,
} from './definition';

const flag = (targeting?: string, variants = '{"on":true,"off":false}'): string =>
  `{"state":"ENABLED","variants":${variants},"defaultVariant":"off"${targeting ? `,"targeting":${targeting}` : ''}}`;
const RULE = '{"if":[{"==":[{"var":"id"},12345678901234567890]},"on"]}';

function withPercentages(form: Definition, ...percents: string[]): Definition {
  const variants = form.variants.map((variant, at) => ({ ...variant, percent: percents[at] ?? '0' }));
  return { ...form, variants, targeting: 'percentages' };
}

test.each([
  [undefined, 'none'],
  ['{}', 'none'],
  ['{"fractional":[["off",80],["on",20]]}', 'percentages'],
  ['{"fractional":[["on",100]]}', 'percentages'],
  ['{"fractional":[["on",1],["off",1]]}', 'rule'],
  ['{"fractional":[["on"],["off",100]]}', 'rule'],
  ['{"fractional":[["on",50],["off",50],["on",50]]}', 'rule'],
  ['{"fractional":[["on",50],["other",50]]}', 'rule'],
  ['{"fractional":[["on",0.5],["off",99.5]]}', 'rule'],
  ['{"fractional":[{"var":"email"},["on",50],["off",50]]}', 'rule'],
  ['{"fractional":[["on",100]],"if":[]}', 'rule'],
  [RULE, 'rule'],
])('the targeting %s is shown as %s, and an untouched form changes nothing', (targeting, kind) => {
  const saved = definitionOf(flag(targeting));
  expect(saved.targeting).toBe(kind);
  expect(editsOf(saved, saved)).toEqual([]);
});

test('an edit of the variants keeps the rule and the text of other values', () => {
  const saved = definitionOf(flag(RULE, '{"on":1.0,"off":0.50}'));
  const variants = [...saved.variants, { name: '1', value: ' 2.0 ', percent: '0' }];
  expect(edited(flag(RULE, '{"on":1.0,"off":0.50}'), editsOf(saved, { ...saved, variants }))).toBe(
    flag(RULE, '{"on":1.0,"off":0.50,"1":2.0}'),
  );
});

test('the default follows its variant to a new name', () => {
  const saved = definitionOf(flag());
  const variants = saved.variants.map((variant) => (variant.isDefault ? { ...variant, name: 'no' } : variant));
  expect(edited(flag(), editsOf(saved, { ...saved, variants }))).toBe(flag().replaceAll('"off"', '"no"'));
});

test('percentages keep the order of their rule', () => {
  const saved = definitionOf(flag('{"fractional":[["off",90],["on",10]]}'));
  expect(editsOf(saved, withPercentages(saved, '100', '0'))).toEqual([
    [['targeting'], '{"fractional":[["off",0],["on",100]]}'],
  ]);
});

test.each([
  [{ name: '' }, 'Variant 1 has no name.'],
  [{ name: 'off' }, 'Two variants have the name off.'],
  [{ value: 'blue' }, 'The value of on is not JSON. A text needs double quotes.'],
  [{ value: '' }, 'The value of on is not JSON. A text needs double quotes.'],
  [{ percent: '2.5' }, 'The percentage of on is no whole number.'],
  [{ percent: '30' }, 'The percentages add up to 110, not to 100.'],
  [{}, undefined],
])('the fault of %j is: %s', (change, fault) => {
  const form = withPercentages(definitionOf(flag()), '20', '80');
  const variants = form.variants.map((variant, at) => (at === 0 ? { ...variant, ...change } : variant));
  expect(faultOf({ ...form, variants })).toBe(fault);
});

test('a merging layer gets only what changed', () => {
  expect(editedLayer(flag(RULE), '{"defaultVariant":"on"}', [switched(false)])).toBe(
    '{"defaultVariant":"on","state":"DISABLED"}',
  );
});

test.each(['{}', '{"targeting":null}'])('percentages in the layer %s replace the rule of the base', (layer) => {
  const saved = definitionOf(overlay(flag(RULE), layer));
  const next = editedLayer(flag(RULE), layer, editsOf(saved, withPercentages(saved, '20', '80')));
  expect(overlay(flag(RULE), next)).toBe(flag('{"fractional":[["on",20],["off",80]]}'));
});

test('a merging layer removes a variant, and replaces an object as a whole', () => {
  const base = flag(undefined, '{"on":{},"off":{"a":{"b":1,"c":2},"d":3}}');
  const saved = definitionOf(base);
  const to = (value: string): string =>
    editedLayer(
      base,
      '{}',
      editsOf(saved, { ...saved, variants: [{ name: 'off', value, isDefault: true, percent: '0' }] }),
    );
  expect(overlay(base, to('{"a":{"b":1}}'))).toBe(flag(undefined, '{"off":{"a":{"b":1}}}'));
  expect(() => to('{"a":null}')).toThrow('cannot set null');
});

test('growing shares take their users from the one that shrinks', () => {
  const variants = '{"a":1,"b":2,"off":3}';
  const saved = definitionOf(flag('{"fractional":[["a",10],["b",10],["off",80]]}', variants));
  const rule = '{"fractional":[["a",10],["b",10],["off",60],["a",10],["b",10]]}';
  expect(editsOf(saved, withPercentages(saved, '20', '20', '60'))).toEqual([[['targeting'], rule]]);
  const raised = definitionOf(flag(rule, variants));
  expect(raised.variants.map(({ percent }) => percent)).toEqual(['20', '20', '60']);
  expect(editsOf(raised, raised)).toEqual([]);
});

test('the form of a killed flag edits the kept rule', () => {
  const killed = flag(`{"if":["killed","off",${RULE}]}`);
  const saved = definitionOf(killed);
  expect([isOn(killed), saved.rule]).toEqual([false, RULE]);
  const edits = keepingKill(killed, editsOf(saved, { ...saved, targeting: 'none' }));
  expect(edited(killed, edits)).toBe(flag('{"if":["killed","off",null]}'));
});
