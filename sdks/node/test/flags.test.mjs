// The direct call: its failures and its counts. The conformance suite compares its results with the server's.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { fakeGuardian } from 'guardian-config-sdk';
import { GuardianProvider } from 'guardian-config-sdk/openfeature';
import { flagWith, instanceOf, resultsOf } from './support.mjs';

const ON = flagWith({ if: [true, 'on'] });
const OFF = flagWith();

async function open(t, documents) {
  const guardian = await fakeGuardian(documents);
  const instance = instanceOf(guardian);
  const warn = t.mock.method(instance.log, 'warn');
  const warnings = () => warn.mock.calls.map((call) => call.arguments[0]);
  return { guardian, flags: guardian.flags(), instance, warnings, counts: () => instance.signals.read().flags };
}

test('the next call sees a change, a kill and a deletion', async (t) => {
  const { guardian, flags } = await open(t, { cart: OFF });
  const { isOn } = flags;
  const seen = [isOn('cart')];
  for (const flag of [ON, flagWith({ if: ['killed', 'off', ON.targeting] }), ON, undefined]) {
    await guardian.set('cart', flag);
    seen.push(isOn('cart'));
  }
  assert.deepEqual(seen, [false, true, false, true, false]);
  assert.equal(guardian.flags(), flags);
});

test('a kill arrives while another config is refused, and is not held back', async (t) => {
  const { guardian, flags, instance } = await open(t, { cart: ON, max: 1 });
  await guardian.bind('max', (max) => assert.equal(max, 1));
  assert.equal(flags.isOn('cart'), true);
  const stable = new Map([
    ['max', { json: '2', secrets: [], isFlag: false }],
    ['cart', { json: JSON.stringify(OFF), secrets: [], isFlag: true }],
  ]);
  await instance.offer({ revision: 2, stable, errors: new Map(), candidates: new Map() });
  assert.deepEqual([flags.isOn('cart'), instance.heldBackKeys(), guardian.status().revision], [false, [], 1]);
});

test('a falsy variant is no fallback, and a flag without a variant is no failure', async (t) => {
  const { flags, counts, warnings } = await open(t, {
    zero: { ...OFF, variants: { off: 0 } },
    off: OFF,
    disabled: { ...ON, state: 'DISABLED' },
    open: { ...OFF, defaultVariant: null },
  });
  assert.equal(counts(), undefined);
  const values = [
    flags.value('zero', null, 1),
    ...['off', 'disabled', 'open'].map((key) => flags.value(key, {}, true)),
  ];
  assert.deepEqual([values, counts(), warnings()], [[0, false, true, true], { total: 4, bad: 0 }, []]);
});

test('an object variant cannot be changed, and the fallback stays as it is', async (t) => {
  const { flags } = await open(t, { theme: { ...OFF, variants: { off: { colors: ['red'] } } } });
  const fallback = {};
  assert.throws(() => flags.value('theme', null, fallback).colors.push('blue'), TypeError);
  assert.deepEqual(flags.value('theme', null, fallback), { colors: ['red'] });
  assert.equal(flags.value('typo', null, fallback), fallback);
  assert.ok(!Object.isFrozen(fallback));
  assert.doesNotMatch(inspect(flags, { depth: null, showHidden: true }), /colors/);
});

test('each failure is counted, and logged once for its key and cause, without the context', async (t) => {
  const { flags, counts, warnings } = await open(t, {
    named: flagWith({ var: 'name' }),
    split: flagWith({ fractional: [['on', 1]] }),
    sum: flagWith({ '+': [{ var: 'age' }, 1] }),
    loop: flagWith({ some: [[], true] }),
    odd: { ...ON, state: 'ON' },
  });
  const throwing = {
    get name() {
      throw new Error('private');
    },
  };
  const cyclic = { name: [] };
  cyclic.name.push(cyclic, cyclic);
  const calls = [
    ['typo\n"', {}, /"typo\\n\\"" .* no such flag/],
    [Symbol('key'), {}, /<symbol>.* no such flag/],
    ['named', { name: 'private' }, /no variant/],
    ['split', { targetingKey: 7 }, /must be a string/],
    ['named', 'private', /must be an object/],
    ['named', throwing, /cannot be read/],
    ['sum', { age: cyclic }, /cannot be read/],
    ['sum', {}, /needs a number/],
    ['loop', {}, /unknown operator/],
    ['odd', {}, /ENABLED or DISABLED/],
  ];
  for (const [key, context] of [...calls, ...calls]) assert.equal(flags.value(key, context, true), true);
  assert.deepEqual(counts(), { total: 2 * calls.length, bad: 2 * calls.length });
  assert.equal(warnings().length, calls.length);
  for (const [at, [, , expected]] of calls.entries()) assert.match(warnings()[at], expected);
  assert.doesNotMatch(warnings().join(), /private/);
});

test('the warnings end after a thousand, but the counts do not', async (t) => {
  const { flags, counts, warnings } = await open(t, {});
  for (let number = 0; number < 1500; number++) flags.isOn(`typo-${number}`);
  assert.deepEqual([warnings().length, counts().bad], [1001, 1500]);
  assert.match(warnings().at(-1), /not logged/);
});

test('the direct call and the provider add to the same counts', async (t) => {
  const { guardian, flags, counts } = await open(t, { cart: ON });
  const provider = new GuardianProvider(guardian);
  flags.isOn('cart');
  flags.value('cart', null, 'text');
  await provider.resolveBooleanEvaluation('cart', false, {});
  assert.deepEqual(counts(), { total: 3, bad: 1 });
});

test('a flag is due again on each day on which it is evaluated', async (t) => {
  t.mock.timers.enable({ apis: ['Date'] });
  const { flags, instance } = await open(t, { cart: ON, old: ON });
  const day = (...keys) => {
    t.mock.timers.tick(86_400_000);
    for (const key of [...keys, ...keys]) flags.isOn(key);
    const due = instance.usedKeys.due();
    due.markNamed();
    return due.keys;
  };
  assert.deepEqual(day('cart', 'old'), ['cart', 'old']);
  assert.deepEqual(day('cart', 'old'), ['cart', 'old']);
  assert.deepEqual(day('cart'), ['cart']);
  assert.deepEqual(day(), []);
});

test('without a provider, a job counts under its variant of a flag that has changed', async (t) => {
  const { guardian, flags } = await open(t, { cart: OFF, old: OFF });
  await guardian.set('cart', ON);
  await guardian.job(() => [flags.isOn('old'), flags.isOn('cart')], { name: 'mail' });
  assert.deepEqual(resultsOf(guardian), { 'job mail': '1 success', 'job mail\ncart\non': '1 success' });
});
