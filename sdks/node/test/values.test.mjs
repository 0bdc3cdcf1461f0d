// Schemas, callbacks, contracts and the provider's events, on the fake.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { OpenFeature, ProviderEvents } from '@openfeature/server-sdk';
import Ajv from 'ajv/dist/2020.js';
import { contract, fakeGuardian, GuardianError } from 'guardian-config-sdk';
import { GuardianProvider } from 'guardian-config-sdk/openfeature';
import * as v from 'valibot';
import { z } from 'zod';
import { gate, until } from './support.mjs';

const isPositive = async (max) => max > 0;
const schemas = {
  zod: z.object({ max: z.number().refine(isPositive, 'too small') }),
  valibot: v.objectAsync({ max: v.pipeAsync(v.number(), v.checkAsync(isPositive, 'too small')) }),
  'a function': async ({ max }) => ((await isPositive(max)) ? { max } : Promise.reject('max: too small')),
};

for (const [name, schema] of Object.entries(schemas)) {
  test(`${name} accepts and refuses asynchronously`, async () => {
    const guardian = await fakeGuardian({ a: { max: 1 } });
    const a = await guardian.bind('a', schema);
    await guardian.set('a', { max: 2, unknown: true });
    await assert.rejects(guardian.set('a', { max: 0 }), new GuardianError('a: max: too small'));
    assert.deepEqual(a.get(), { max: 2 });
  });
}

test('import and require get the same classes', () => {
  assert.equal(createRequire(import.meta.url)('guardian-config-sdk').GuardianError, GuardianError);
});

test('plain data is frozen, and an instance of a class is not', async () => {
  const guardian = await fakeGuardian({ a: [{ max: 1 }] });
  const value = (await guardian.bind('a', (items) => ({ items, pattern: /a/g }))).get();
  assert.throws(() => (value.items[0].max = 2), TypeError);
  assert.ok(value.pattern.test('a'));
});

test('a large integer is exact or an error, and other values with many digits are untouched', async () => {
  const document = [2n ** 53n + 1n, -(2n ** 64n), 2 ** 53 - 1, 1e20, 0.1 + 0.2, '\\" 9007199254740993 \\'];
  const guardian = await fakeGuardian({ all: document, big: document[0] });
  assert.deepEqual((await guardian.bind('all', (same) => same)).get(), document);
  await assert.rejects(guardian.bind('big', z.number()), /big: .*bigint/);
});

test('a snapshot keeps its values, and a removed callback is not called', async () => {
  const guardian = await fakeGuardian({ a: 1 });
  const a = await guardian.bind('a', Number);
  const snapshot = guardian.snapshot();
  a.onChange(() => assert.fail('it was removed'))();
  await guardian.set('a', 2);
  assert.deepEqual([snapshot.get(a), a.get()], [1, 2]);
});

test('a binding that a callback makes takes part in the change', async () => {
  const guardian = await fakeGuardian({ a: 1 });
  let late;
  (await guardian.bind('a', Number)).onChange(async () => (late = await guardian.bind('a', String)));
  await guardian.set('a', 2);
  assert.equal(late.get(), '2');
});

test('a slow bind does not miss a change', async () => {
  const guardian = await fakeGuardian({ a: 1 });
  const [entered, released] = [gate(), gate()];
  const binding = guardian.bind('a', (document) => {
    entered.open();
    return released.then(() => document);
  });
  await entered;
  await guardian.set('a', 2);
  released.open();
  assert.equal((await binding).get(), 2);
});

test('the signal of a callback aborts at its deadline', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const guardian = await fakeGuardian({ a: 1 });
  const entered = gate();
  (await guardian.bind('a', Number)).onChange((_, { signal }) => new Promise(() => entered.open(signal)));
  const refused = assert.rejects(guardian.set('a', 2), /within 10 s/);
  const signal = await entered;
  assert.ok(!signal.aborted);
  t.mock.timers.tick(10_001);
  await refused;
  assert.ok(signal.aborted);
});

test('a contract accepts what its schema accepts', () => {
  const Limits = z.object({ max: z.int().min(1), note: z.string().default(''), id: z.coerce.bigint().optional() });
  const accepts = new Ajv().compile(contract(Limits));
  for (const extra of [
    {},
    { new: 1 },
    { max: 0 },
    { max: '1' },
    { max: 1.5 },
    { note: null },
    { id: 7 },
    { id: 0.5 },
  ]) {
    const document = { max: 1, ...extra };
    assert.equal(accepts(document), Limits.safeParse(document).success, JSON.stringify(document));
  }
  assert.throws(() => contract(Number), GuardianError);
});

test('the provider announces accepted changes only', async (t) => {
  const flag = (defaultVariant) => ({ state: 'ENABLED', variants: { on: true, off: false }, defaultVariant });
  const guardian = await fakeGuardian({ flag: flag('off'), a: 1 });
  await guardian.bind('a', z.number());
  await OpenFeature.setProviderAndWait(new GuardianProvider(guardian));
  t.after(() => OpenFeature.close());
  const changes = [];
  OpenFeature.addHandler(ProviderEvents.ConfigurationChanged, ({ flagsChanged }) => changes.push(flagsChanged));
  assert.equal(await OpenFeature.getClient().getBooleanValue('flag', true), false);
  await assert.rejects(guardian.set('a', 'text'));
  await guardian.set('flag', flag('on'));
  await until(() => changes.length > 0);
  assert.deepEqual(changes, [['flag']]);
  assert.equal(await OpenFeature.getClient().getBooleanValue('flag', false), true);
});

test('a default is frozen, skips the schema, and also serves as a value for the start', async () => {
  const guardian = await fakeGuardian();
  const Hosts = z.string().transform((text) => text.split(','));
  const hosts = await guardian.bind('hosts', Hosts, { default: ['a'] });
  assert.throws(() => hosts.get().push('b'), TypeError);
  assert.equal(await guardian.atStart('hosts', Hosts.optional(), { default: undefined }), undefined);

  await guardian.set('hosts', 'b,c');
  assert.deepEqual(hosts.get(), ['b', 'c']);
  await guardian.set('hosts', undefined);
  assert.deepEqual(hosts.get(), ['a']);
});

test('a callback that has overrun its time gets the default back', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const guardian = await fakeGuardian();
  const [entered, released, restored] = [gate(), gate(), gate()];
  (await guardian.bind('a', Number, { default: 1 })).onChange((value) => {
    (value === 2 ? entered : restored).open(value);
    return released;
  });
  const refused = assert.rejects(guardian.set('a', 2), /within 10 s/);
  await entered;
  t.mock.timers.tick(10_001);
  await refused;

  released.open();
  assert.equal(await restored, 1);
});
