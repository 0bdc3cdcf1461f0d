import { expect, test } from 'vitest';
import { missingEnvironments, protectedFirst, wantedEnvironments } from './layout';
import { checkLabels, nameFault, suggestedName } from './names';

const SERVER_RULE = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const LONG = 'a'.repeat(62);

test.each([
  ['My Shop', 'my-shop'],
  ['Größe_é', 'grosse-e'],
  ['-a', 'a'],
  ['a-', 'a'],
  ['a\n', 'a'],
  ['-', ''],
  ['', ''],
  ['店', ''],
  ['7', '7'],
  ['a--b', 'a-b'],
  [`${LONG}a`, `${LONG}a`],
  [`${LONG}-b`, LONG],
])('%j is judged as the server does, and suggests %j', (text, suggestion) => {
  expect(nameFault(text) === undefined).toBe(SERVER_RULE.test(text));
  expect(suggestedName(text)).toBe(suggestion);
});

test('a list of environments continues where it stopped, and accepts no other form', () => {
  const wanted = wantedEnvironments('dev, prod,dev,', true);
  expect(wanted.map(({ name }) => name)).toEqual(['base', 'dev', 'prod']);
  expect(missingEnvironments(wanted, wanted.slice(0, 2))).toEqual([{ name: 'prod', base: 'base' }]);
  expect(() => missingEnvironments(wanted, [{ name: 'dev' }])).toThrow('dev exists already, and inherits from nothing');
  expect(() => missingEnvironments(wanted, [{ name: 'base' }])).toThrow('base exists already');
  expect(() => wantedEnvironments('dev, EU West', false)).toThrow('Try eu-west.');
  expect(() => wantedEnvironments('base, dev', true)).toThrow('Remove that name');
  expect(wantedEnvironments(' ', true)).toEqual([]);
});

test('a protected environment is offered after a base, and before the others', () => {
  const ordered = protectedFirst(wantedEnvironments('dev, staging, prod', true), ['prod']);
  expect(ordered.map(({ name }) => name)).toEqual(['base', 'prod', 'dev', 'staging']);
});

test('labels are refused in words', () => {
  expect(() => checkLabels({ 'app.tier': 'Web 1' })).not.toThrow();
  expect(() => checkLabels({ Zone: 'a' })).toThrow('lower-case letters');
  expect(() => checkLabels({ zone: 'Köln' })).toThrow('ASCII');
});
