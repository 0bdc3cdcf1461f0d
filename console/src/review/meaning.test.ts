import { expect, test } from 'vitest';
import { conditionsText } from '../flags/conditions';
import { gapsOf, grouped } from './gaps';
import { meaningOf, meaningOfEffect } from './meaning';

const BASE = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' };
const flag = (...branches: unknown[]): object => ({ ...BASE, targeting: { if: branches } });
const listed = (...users: string[]): object => ({ in: [{ var: 'targetingKey' }, users] });
const split = (shares: object): object => ({ fractional: Object.entries(shares) });
const MANY = Array.from({ length: 11 }, (_, at) => `u${at}`);
const WRITTEN = { or: [{ var: 'a' }, { var: 'b' }] };

const meaning = (before?: object, after?: object) => meaningOf(JSON.stringify(before), JSON.stringify(after));
const changes = (before?: object, after?: object): string[] | undefined =>
  meaning(before, after)
    ?.lines.filter(({ kind }) => kind !== 'same')
    .map(({ kind, text, details }) => [`${kind}:`, text, ...details].join(' '));

test('a new rule is one sentence, also before another rule', () => {
  const few = JSON.parse(conditionsText([{ attribute: 'orders', operator: '<', type: 'number', value: '3' }]));
  const [before, after] = [flag(WRITTEN, 'on'), flag(few, 'on', WRITTEN, 'on')];
  expect(changes(before, after)).toEqual(['added: Rule 1: If orders is less than 3, users get on.']);
  expect(meaning(before, after)?.isComplete).toBe(true);
});

test('no user hides at the end of a long list', () => {
  const before = flag(listed(...MANY, 'ann'), 'on');
  expect(changes(before, flag(listed(...MANY, 'ben'), 'on'))?.join()).toMatch(/^changed.*Adds “ben”. Removes “ann”.$/);
  expect(changes(BASE, before)?.join()).toMatch(/The others are “u10”, “ann”.$/);
  expect(changes({ users: MANY }, { users: [...MANY, 'ann'] })).toEqual([
    'changed: The list has 12 users. Adds “ann”.',
  ]);
});

test('kills, segments, defaults and unknown members are named', () => {
  const beta = (...users: string[]): object => flag({ if: ['segment:beta', listed(...users), false] }, 'on');
  const half = flag(split({ on: 50, off: 50 }));
  expect(changes(flag('killed', 'off', null), BASE)?.join()).toContain('removed: The flag is killed');
  expect(changes(beta('ann'), beta('ben'))?.join()).toContain('The segment beta has other members.');
  expect(changes(half, { ...half, defaultVariant: 'on' })).toContain('added: Contexts without a targetingKey get on.');
  expect(changes(BASE, { ...BASE, metadata: { a: 1 } })).toEqual(['added: Its metadata is {"a":1}.']);
  expect(changes(undefined, { condition: listed('a') })).toEqual(['added: It matches if targetingKey is one of “a”.']);
});

test('a new flag says that its rules wait', () => {
  expect(changes(undefined, { ...BASE, state: 'DISABLED' })?.[0]).toContain('The rest applies once it is on.');
});

test('the bindings of new configs come last, and lack no earlier settings', () => {
  const forms = {
    kind: 'project',
    action: 'update',
    name: 'p (bindings and modes)',
    text: '--- not recorded',
    after: { 'dev/f': {} },
  };
  const config = { kind: 'config', action: 'create', name: 'p/dev/f', text: '+' };
  expect(grouped([forms, config]).map(({ isAside }) => isAside)).toEqual([false, true]);
  expect(gapsOf([forms, config])).toEqual([]);
  expect(gapsOf([forms, { ...config, action: 'update' }])).toHaveLength(1);
});

test('a layer has sentences without its variants', () => {
  const layer = (on: number): object => ({ targeting: { ...split({ on, off: 100 - on }), if: null } });
  expect(changes(layer(10), layer(100))).toEqual([
    'removed: Everyone gets 10% on, 90% off.',
    'added: Everyone gets 100% on.',
  ]);
});

test('the JSON is needed where words could mislead', () => {
  expect(meaning(BASE, flag(WRITTEN, 'on'))?.isComplete).toBe(false);
  expect(meaning(BASE, flag(listed('a”, “b'), 'on'))?.isComplete).toBe(false);
  expect(meaning({ users: ['a'], port: 1 }, { users: [], port: 1 })).toBeUndefined();
  expect(meaning({ targeting: { country: 'de' } }, {})).toBeUndefined();
});

test('an effect needs both documents and exact numbers, and other sentences get another group', () => {
  const effect = { kind: 'config', action: 'update', name: 'p/dev/f', text: '+', before: BASE, after: flag('on') };
  expect(meaningOfEffect(effect)).toBeDefined();
  expect(meaningOfEffect({ ...effect, before: undefined })).toBeUndefined();
  expect(meaningOfEffect({ ...effect, text: '+ "on": 9007199254740993' })).toBeUndefined();
  const other = { ...effect, name: 'p/prod/f', after: flag(listed('a'), 'on') };
  expect(grouped([effect, other], (one) => ({ meaning: meaningOfEffect(one) }))).toHaveLength(2);
});
