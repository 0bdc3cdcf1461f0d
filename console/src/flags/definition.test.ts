import { expect, test } from 'vitest';
import type { ConfigSource, Layer } from '../config/source';
import { overlay } from '../json/merge';
import { textAt } from '../json/text';
import { BLANK } from './conditions';
import {
  definitionOf,
  editsOf,
  faultOf,
  isOn,
  keepingKill,
  onlyVariantOf,
  withRule,
  type Definition,
} from './definition';
import { consequenceOf } from './heirs';
import { edited, editedLayer, switched } from './layer';
import { referenceText, withoutCopies } from './references';
import { SPLIT } from './rules';
import { scheduleFault, stepEdits, type Schedule } from './steps';
import { outlineOf, rulesInWords, stepTitleOf } from './words';

const flag = (targeting?: string, variants = '{"on":true,"off":false}', fallback = 'off'): string =>
  `{"state":"ENABLED","variants":${variants},"defaultVariant":"${fallback}"${targeting ? `,"targeting":${targeting}` : ''}}`;
const NEW = flag(undefined, undefined, 'on');
const TEST = '{"==":[{"var":"id"},12345678901234567890]}';
const RULE = `{"if":[${TEST},"on"]}`;
const split = (on: number): string => `{"fractional":[["on",${on}],["off",${100 - on}]]}`;
const killed = (rule = 'null'): string => `{"if":["killed","off",${rule}]}`;

function withPercentages(document: string, ...percents: string[]): Definition {
  const form = definitionOf(document);
  return { ...form, fallback: { ...form.fallback, choice: SPLIT, percents: Object.fromEntries(percents.entries()) } };
}

function renamed(document: string, from: string, name: string): Definition {
  const form = definitionOf(document);
  return { ...form, variants: form.variants.map((one) => (one.name === from ? { ...one, name } : one)) };
}

const saved = (document: string, form: Definition): string => edited(document, keepingKill(document, form));
const WRITTEN = 'On: Everyone gets what a hand-written rule chooses.';

test.each([
  [undefined, 'On: Everyone gets off.'],
  ['{}', 'On: Everyone gets off.'],
  ['{"fractional":[["off",80],["on",20]]}', 'On: 20% on, 80% off. Without a targetingKey: off.'],
  ['{"fractional":[["on",100]]}', 'On: 100% on. Without a targetingKey: off.'],
  ['{"fractional":[["on",1],["off",1]]}', WRITTEN],
  ['{"fractional":[["on"],["off",100]]}', WRITTEN],
  ['{"fractional":[["on",50],["off",50],["on",50]]}', WRITTEN],
  ['{"fractional":[["on",50],["other",50]]}', WRITTEN],
  ['{"fractional":[["on",0.5],["off",99.5]]}', WRITTEN],
  ['{"fractional":[{"var":"email"},["on",50],["off",50]]}', WRITTEN],
  ['{"fractional":[["on",100]],"if":[]}', WRITTEN],
  [referenceText('beta', TEST), WRITTEN],
  [RULE, 'On: 1 rule, then off.'],
  [`{"if":[${TEST},"off",null]}`, 'On: 1 rule, then off.'],
  [`{"if":[${TEST},"off","on"]}`, 'On: 1 rule, then on.'],
  [killed(split(5)), 'Killed: Everyone gets off. Once it is on: 5% on, 95% off. Without a targetingKey: off.'],
])('the targeting %s reads "%s", and an untouched form changes nothing', (targeting, words) => {
  expect(outlineOf(flag(targeting))).toBe(words);
  expect(editsOf(flag(targeting), definitionOf(flag(targeting)))).toEqual([]);
});

test('an edit of the variants keeps the rule and the text of other values', () => {
  const document = flag(RULE, '{"on":1.0,"off":0.50}');
  const form = definitionOf(document);
  const variants = [...form.variants, { id: '9', name: '1', value: ' 2.0 ' }];
  expect(saved(document, { ...form, variants })).toBe(flag(RULE, '{"on":1.0,"off":0.50,"1":2.0}'));
});

test.each([undefined, split(5), `{"if":[${TEST},"off","on"]}`, killed(), killed(split(5))])(
  'with the targeting %s, a new name of a variant changes nothing else',
  (targeting) => {
    const after = saved(flag(targeting), renamed(flag(targeting), 'off', 'no'));
    expect(after).not.toContain('"off"');
    expect(outlineOf(after)).toBe(outlineOf(flag(targeting)).replaceAll('off', 'no'));
  },
);

test('the first percentages give off to contexts without a targeting key, also if only a rule has them', () => {
  expect(saved(NEW, withPercentages(NEW, '10', '90'))).toBe(flag(split(10)));
  const ruled = flag(RULE, undefined, 'on');
  const form = definitionOf(ruled);
  const rules = form.rules.map((rule) => ({ ...rule, result: withPercentages(NEW, '10', '90').fallback }));
  expect(saved(ruled, { ...form, rules })).toBe(flag(`{"if":[${TEST},${split(10)},"on"]}`));
});

test('percentages keep the order of their rule', () => {
  const document = flag('{"fractional":[["off",90],["on",10]]}');
  expect(saved(document, withPercentages(document, '100', '0'))).toBe(flag('{"fractional":[["off",0],["on",100]]}'));
});

test('growing shares take their users from the one that shrinks', () => {
  const variants = '{"a":1,"b":2,"off":3}';
  const document = flag('{"fractional":[["a",10],["b",10],["off",80]]}', variants);
  const raised = flag('{"fractional":[["a",10],["b",10],["off",60],["a",10],["b",10]]}', variants);
  expect(saved(document, withPercentages(document, '20', '20', '60'))).toBe(raised);
  expect(outlineOf(raised)).toContain('20% a, 20% b, 60% off');
});

test.each([
  [{ name: '' }, '20', 'Variant 1 has no name.'],
  [{ name: 'off' }, '20', 'Two variants have the name off.'],
  [{ value: 'blue' }, '20', 'The value of on is not JSON. A text needs double quotes.'],
  [{ value: '' }, '20', 'The value of on is not JSON. A text needs double quotes.'],
  [{}, '2.5', 'The percentage of on is no whole number.'],
  [{}, '30', 'The percentages add up to 110, not to 100.'],
  [{}, '20', undefined],
])('the fault of %j at %s percent is: %s', (change, percent, fault) => {
  const form = withPercentages(flag(), percent, '80');
  const variants = form.variants.map((variant, at) => (at === 0 ? { ...variant, ...change } : variant));
  expect(faultOf({ ...form, variants })).toBe(fault);
});

test('a merging layer gets only what changed', () => {
  expect(editedLayer(flag(RULE), '{"defaultVariant":"on"}', [switched(false)])).toBe(
    '{"defaultVariant":"on","state":"DISABLED"}',
  );
});

test.each(['{}', '{"targeting":null}'])('percentages in the layer %s hold whatever the base becomes', (layer) => {
  const document = overlay(flag(), layer);
  const next = editedLayer(flag(), layer, editsOf(document, withPercentages(document, '20', '80')));
  expect(overlay(flag(RULE, undefined, 'on'), next)).toBe(flag(split(20)));
});

test('a layer keeps removing the operator of a base that cannot be read', () => {
  const layer = '{"targeting":{"cat":null,"fractional":[["on",100]]}}';
  const next = editedLayer(flag(split(100)), layer, [[['targeting'], RULE]]);
  expect(overlay(flag('{"cat":["on"]}'), next)).toBe(flag(RULE));
});

test('a merging layer removes a variant, and replaces an object as a whole', () => {
  const base = flag(undefined, '{"on":{},"off":{"a":{"b":1,"c":2},"d":3}}');
  const to = (value: string): string =>
    editedLayer(base, '{}', editsOf(base, { ...definitionOf(base), variants: [{ id: '1', name: 'off', value }] }));
  expect(overlay(base, to('{"a":{"b":1}}'))).toBe(flag(undefined, '{"off":{"a":{"b":1}}}'));
  expect(() => to('{"a":null}')).toThrow('cannot set null');
});

test('the form of a killed flag edits the kept rule', () => {
  const document = flag(killed(RULE));
  expect(isOn(document)).toBe(false);
  expect(saved(document, { ...definitionOf(document), rules: [] })).toBe(flag(killed()));
});

test.each([
  [NEW, false, '1 rule, then off', undefined],
  [NEW, true, '1 rule, then on', 'on'],
  [flag(split(10)), false, '1 rule, then 10% on', undefined],
  [flag(RULE, undefined, 'on'), false, '2 rules, then on', 'on'],
  [flag(undefined, '{"a":1,"b":2}', 'a'), false, '1 rule, then a', 'a'],
])('a new rule in %s (live: %s) gives "%s"', (document, isLive, words, only) => {
  const added = withRule(definitionOf(document), { ...BLANK, attribute: 'a', value: 'b' }, isLive);
  const form = { ...added, rules: added.rules.map((rule) => ({ ...rule, result: { choice: '0' } })) };
  expect(outlineOf(saved(document, form))).toContain(words);
  expect(onlyVariantOf(form)?.name).toBe(only);
});

test('segments are said by name, and their copies are kept or left out as a whole', () => {
  const pairs = (copy?: string): string =>
    `{"and":[${referenceText('a/b', copy)},{"!":${referenceText('c', copy)}}]},"on"`;
  const document = flag(`{"if":[${pairs(TEST)}]}`);
  expect(rulesInWords(document)).toEqual([
    'If the user is in the segment a/b and the user is not in the segment c, users get on.',
  ]);
  expect(saved(document, withPercentages(document, '5', '95'))).toBe(flag(`{"if":[${pairs(TEST)},${split(5)}]}`));
  expect(withoutCopies(document)).toBe(flag(`{"if":[${pairs()}]}`));
});

function heir(base: string, layer: string, revision = 1): ConfigSource {
  const meta = { revision, layers: [{ environment: 'prod' }, { environment: 'base' }] } as Layer['meta'];
  return { effective: { meta, text: overlay(base, layer) }, own: { meta, text: layer }, precondition: {} };
}

test.each([`{"targeting":${split(25)}}`, '{"targeting":null}'])('a kill and its end reach the layer %s', (own) => {
  const on = flag();
  const off = flag(killed());
  const environment = 'base';
  const { layer = own } = consequenceOf({ environment, before: on, after: off }, heir(on, own));
  expect(outlineOf(overlay(off, layer))).toContain('Killed: Everyone gets off.');
  const revival = { environment, before: off, after: on, revision: 1 };
  expect(overlay(on, consequenceOf(revival, heir(off, layer)).layer ?? layer)).toBe(overlay(on, own));
  expect(consequenceOf(revival, heir(off, layer, 2))).toEqual({ miss: 'stays killed' });
});

test('new rules of a base leave a layer with its own percentages as it is', () => {
  const own = `{"targeting":${split(25)}}`;
  const change = { environment: 'base', before: flag(), after: flag(RULE) };
  const { layer = own, miss } = consequenceOf(change, heir(flag(), own));
  expect([overlay(flag(RULE), layer), miss]).toEqual([flag(split(25)), 'has its own rules']);
});

const SCHEDULE: Schedule = { variant: 'on', rest: 'off', keyless: 'off', turnsOn: false, steps: [] };

test.each([
  [NEW, false, split(10)],
  [flag(RULE), false, `{"if":[${TEST},"on",${split(10)}]}`],
  [flag(killed(split(5))), false, killed(split(10))],
  [flag(killed(split(10))), true, split(10)],
])('a step changes only the fallback of %s', (document, turnsOn, rule) => {
  const after = edited(document, stepEdits(document, { ...SCHEDULE, turnsOn }, { time: '', percent: '10' }));
  expect([textAt(after, ['targeting']), textAt(after, ['defaultVariant'])]).toEqual([rule, '"off"']);
});

test('the title of a step names its percentages, also if they reach nobody', () => {
  const documents = [flag(split(10)), flag(killed(split(10))), edited(flag(split(10)), [switched(false)])];
  expect(documents.map(stepTitleOf)).toEqual([
    '10% on, 90% off',
    '10% on, 90% off, but the flag stays killed',
    '10% on, 90% off, but the flag stays disabled',
  ]);
});

test('rules are said in words, whether the flag is on, killed or disabled', () => {
  const both = '{"and":[{">=":[{"var":"age"},18]},{"in":[{"var":"plan"},["pro","team"]]}]}';
  const rule = `{"if":[${both},${split(10)},${TEST},"on"]}`;
  for (const document of [flag(rule), flag(killed(rule)), edited(flag(rule), [switched(false)])]) {
    expect(outlineOf(document)).toContain('2 rules, then off.');
    expect(rulesInWords(document)).toEqual([
      'If age is at least 18 and plan is one of “pro”, “team” (a number is compared as a number), users get 10% on, 90% off.',
      'If a hand-written condition holds, users get on.',
    ]);
  }
});

test('a step never removes a hand-written fallback', () => {
  expect(() => stepEdits(flag('{"var":"x"}'), SCHEDULE, { time: '', percent: '10' })).toThrow('hand-written');
});

test.each([
  ['', '50', 'Step 2 needs a day and a time.'],
  ['1960-01-01T09:00', '50', 'Step 2 is in the past.'],
  ['2030-01-07T09:00', '50', 'Step 2 must be later than step 1.'],
  ['2030-01-08T09:00', '101', 'Step 2 needs a whole percentage from 0 to 100.'],
  ['2030-01-08T09:00', '10', 'Step 2 has the percentage of step 1.'],
  ['2030-01-08T09:00', '50', undefined],
])('a second step at %j with %s percent has the fault: %s', (time, percent, fault) => {
  const steps = [
    { time: '2030-01-07T09:00', percent: '10' },
    { time, percent },
  ];
  expect(scheduleFault({ ...SCHEDULE, steps }, 0)).toBe(fault);
});
