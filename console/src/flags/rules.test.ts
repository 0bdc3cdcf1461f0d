import { expect, test } from 'vitest';
import { overlay } from '../json/merge';
import {
  BLANK,
  OPERATORS,
  conditionsOf,
  conditionsText,
  valueFault,
  type Condition,
  type Operator,
} from './conditions';
import { definitionOf, editsOf, faultOf, targetingOf } from './definition';
import { edited, editedLayer } from './layer';
import { SPLIT, branchesOf, type Result, type Rule } from './rules';

const condition = (operator: Operator, type: Condition['type'], value: string, attribute = 'a'): Condition => ({
  attribute,
  operator,
  type,
  value,
});
const guarded = (comparison: string): string =>
  `{"and":[${comparison},{"!==":[{"var":"a"},true]},{"!==":[{"var":"a"},false]},{"cat":[{"var":"a"},""]}]}`;
const asText = (list: string): string =>
  `{"and":[{"==":[{"var":"a"},{"var":"a"}]},{"!==":[{"var":"a"},true]},{"!==":[{"var":"a"},false]},{"in":[{"cat":[{"var":"a"}]},${list}]}]}`;

test.each([
  [condition('===', 'text', '42'), '{"===":[{"var":"a"},"42"]}'],
  [condition('===', 'number', '42'), '{"===":[{"var":"a"},42]}'],
  [condition('==', 'text', 'pro'), '{"==":[{"var":"a"},"pro"]}'],
  [condition('!==', 'boolean', 'true'), '{"!==":[{"var":"a"},true]}'],
  [condition('in', 'text', '007\n18446744073709551617'), asText('["007","18446744073709551617"]')],
  [condition('not in', 'text', 'acme'), `{"!":${asText('["acme"]')}}`],
  [{ ...condition('in', 'text', 'acme'), isLenient: true }, '{"in":[{"var":"a"},["acme"]]}'],
  [condition('not in', 'number', '1.10\n1e3'), '{"!":{"in":[{"var":"a"},[1.10,1e3]]}}'],
  [condition('ends_with', 'text', ' "\\'), '{"ends_with":[{"var":"a"}," \\"\\\\"]}'],
  [condition('>=', 'number', '18446744073709551617'), '{">=":[{"var":"a"},18446744073709551617]}'],
  [condition('<', 'number', '18'), guarded('{"<":[{"var":"a"},18]}')],
  [condition('<=', 'number', '0'), guarded('{"<=":[{"var":"a"},0]}')],
  [condition('>=', 'number', '1'), guarded('{">=":[{"var":"a"},1]}')],
  [condition('>', 'number', '1'), '{">":[{"var":"a"},1]}'],
  [{ ...condition('<', 'number', '18'), isLenient: true }, '{"<":[{"var":["a","missing"]},18]}'],
  [{ ...condition('>', 'number', '-1'), isLenient: true }, '{">":[{"var":["a","missing"]},-1]}'],
  [{ ...condition('>=', 'number', '0'), isLenient: true }, '{">=":[{"var":"a"},0]}'],
  [condition('version >=', 'text', '1.10'), '{"sem_ver":[{"var":"a"},">=","1.10"]}'],
])('%j is written and read as %s', (one, text) => {
  expect(conditionsText([one])).toBe(text);
  expect(conditionsOf(text)).toEqual([one]);
});

test.each([
  [condition('===', 'text', ''), 'Enter a value'],
  [condition('===', 'text', 'a\nb'), 'several lines'],
  [condition('<', 'text', '10.0.0.1'), 'is no number'],
  [condition('in', 'number', '1\n02'), '“02” is no number'],
  [condition('===', 'number', '9007199254740993'), 'too large'],
  [condition('in', 'number', '1', 'targetingKey'), 'always text'],
  [condition('===', 'boolean', 'yes'), 'true or false'],
  [condition('version <', 'text', '2026.01.5'), 'a version such as'],
])('%j has the fault: %s', (one, fault) => expect(valueFault(one)).toContain(fault));

test.each([
  ['===', 'true', 'a', 'true'],
  ['!==', '-1.5', 'a', '-1.5'],
  ['===', 'True', 'a', '"True"'],
  ['===', 'null', 'a', '"null"'],
  ['===', '007', 'a', '"007"'],
  ['===', '12e3', 'a', '"12e3"'],
  ['===', '9007199254740993', 'a', '"9007199254740993"'],
  ['in', '1\n2', 'a', '[1,2]'],
  ['in', '1\n2', 'targetingKey', '["1","2"]'],
  ['starts_with', '1', 'a', '"1"'],
] as const)('without a chosen type, %s %j of %s compares with %s', (operator, value, attribute, operand) => {
  const one = { ...BLANK, operator, value, attribute };
  expect(valueFault(one)).toBeUndefined();
  expect(conditionsText([one])).toBe(`{"${operator}":[{"var":"${attribute}"},${operand}]}`);
});

/** Tests that look like conditions, but mean something else or would lose their text. */
const WRITTEN_TESTS = [
  '{"<":[{"var":"age"},18]}',
  '{"<":[1,{"var":"a"},3]}',
  '{"==":[{"var":"id"},12345678901234567890]}',
  '{"===":[{"var":["a","x"]},"x"]}',
  '{"===":[{"var":"a"},"\\u00e9"]}',
  '{"===":[{"var":"a"},null]}',
  '{"===":[{"var":"a"},{"var":"b"}]}',
  '{"in":[{"var":"a"},"text"]}',
  '{"in":[{"var":"a"},["1",2]]}',
  '{"in":[{"var":"a"},[" a","b\\nc",""]]}',
  '{"in":[{"var":"a"},[]]}',
  '{"!":{"===":[{"var":"a"},1.0]}}',
  '{"or":[{"var":"a"},{"var":"b"}]}',
  '{"and":[{"===":[{"var":"a"},1]},{"var":"b"}]}',
  '{"sem_ver":[{"var":"a"},"^","1.0"]}',
  '{"if":["segment:beta",false,true]}',
  'true',
];
const WRITTEN_RESULTS = ['null', '{"var":"v"}', '{"fractional":[{"var":"c"},["on",1.0],["off",3]]}', '"\\u006fn"'];

test('a list of numbers and texts is compared as text', () => {
  expect(conditionsText([condition('in', 'auto', '1\nb')])).toBe(asText('["1","b"]'));
});

test('a list as the fourth condition is not taken for the whole test', () => {
  const all = [...['1', '2', '3'].map((value) => condition('===', 'number', value)), condition('in', 'number', '4')];
  expect(conditionsOf(conditionsText(all))).toEqual(all);
});

test.each(WRITTEN_TESTS)('%s is not shown as conditions', (text) => expect(conditionsOf(text)).toBeUndefined());

type Pick = <T>(items: readonly T[]) => T;

function picker(seed: number): Pick {
  let state = seed;
  return <T>(items: readonly T[]): T => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return items[Math.floor((state / 2 ** 32) * items.length)] as T;
  };
}

const VALUES = {
  text: ['42', 'true', 'null', 'a, b', '"', '\\n', '<b>é😀', '18446744073709551617', '{"var":"a"}'],
  number: ['42', '0', '-0', '1.10', '1e3', '-7.50', '9007199254740991'],
  boolean: ['true', 'false'],
};

function randomCondition(pick: Pick): Condition {
  const operator = pick(Object.keys(OPERATORS) as Operator[]);
  const { takes } = OPERATORS[operator];
  if (takes === 'segment') return { ...BLANK, operator, value: pick(['beta', 'a/b']), copy: pick(WRITTEN_TESTS) };
  const types = {
    value: ['text', 'number', 'boolean'],
    list: ['text', 'number'],
    number: ['number'],
    text: ['text'],
    version: ['text'],
  } as const;
  const type = pick(types[takes]);
  const values = takes === 'version' ? ['1.10', 'v2.0.0-rc.1'] : VALUES[type];
  const lines = Array.from({ length: takes === 'list' ? pick([1, 2, 5]) : 1 }, () => pick(values));
  return condition(operator, type, lines.join('\n'), pick(['a', 'device.os', 'a"b', '__proto__']));
}

function randomResult(pick: Pick): Result {
  const share = pick([0, 10, 100]);
  const split = { choice: SPLIT, percents: { 0: String(share), 1: String(100 - share) } };
  return pick([{ choice: '0' }, { choice: '1' }, split, { choice: '', written: pick(WRITTEN_RESULTS) }]);
}

function randomRule(pick: Pick): Rule {
  const conditions = Array.from({ length: pick([0, 1, 1, 3]) }, () => randomCondition(pick));
  return {
    id: 0,
    conditions,
    written: conditions.length ? undefined : pick(WRITTEN_TESTS),
    result: randomResult(pick),
  };
}

const meaning = ({ conditions, written, result }: Rule): unknown[] => [
  conditions,
  written,
  result.written ?? result.choice,
  result.choice === SPLIT && result.percents,
];

test.each([1, 2, 3, 4, 5])('seed %i: rules are read as they were built, and the others keep their text', (seed) => {
  const pick = picker(seed);
  const start = '{"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"off"';
  const base = `${start},"targeting":{"fractional":[{"var":"c"},["on",1]]}}`;
  let document = base;
  let layer = '{}';
  for (let round = 0; round < 60; round += 1) {
    const saved = definitionOf(document);
    const { pairs } = branchesOf(targetingOf(document));
    const rules = [...saved.rules];
    const place = (): number => pick([...rules.keys(), 0]);
    const action = pick(['add', 'add', 'replace', 'move', 'remove']);
    const taken = action === 'add' ? [] : rules.splice(place(), 1);
    if (action !== 'remove') rules.splice(place(), 0, ...(action === 'move' ? taken : [randomRule(pick)]));
    const form = { ...saved, rules };
    expect(faultOf(form)).toBeUndefined();
    const edits = editsOf(document, form);
    document = edited(document, edits);
    layer = editedLayer(base, layer, edits);

    const read = definitionOf(document);
    const after = branchesOf(targetingOf(document)).pairs;
    expect(read.rules.map(meaning)).toEqual(rules.map(meaning));
    expect(read.fallback.written).toBe(targetingOf(base));
    expect(overlay(base, layer)).toBe(document);
    for (const [at, rule] of rules.entries()) {
      const from = saved.rules.indexOf(rule);
      if (from >= 0) expect(after.slice(2 * at, 2 * at + 2)).toEqual(pairs.slice(2 * from, 2 * from + 2));
    }
  }
});
