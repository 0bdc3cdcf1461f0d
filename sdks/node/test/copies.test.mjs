// Two copies of the package in one process, as a bundler makes them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as first from 'guardian-config-sdk';
import * as second from '../dist/esm/index.js';
import { GuardianProvider } from '../dist/esm/openfeature/index.js';
import { standIn } from './support.mjs';

test("the provider accepts another copy's client, but no promise of one", async () => {
  const opening = first.fakeGuardian({ new: true });
  assert.throws(() => new GuardianProvider(opening), /awaited result/);
  const provider = new GuardianProvider(await opening);
  assert.equal((await provider.resolveBooleanEvaluation('new', false, {})).value, true);
});

test("another copy's error is a GuardianError, but none of a subclass", () => {
  class Special extends second.GuardianError {}
  assert.notEqual(first.GuardianError, second.GuardianError);
  assert.ok(new first.GuardianError() instanceof second.GuardianError);
  assert.ok(new Special() instanceof Special);
  assert.ok(!(new first.GuardianError() instanceof Special));
  assert.ok(!(new Error() instanceof second.GuardianError));
});

test('a second open client for the same service and selection gives one warning', async (t) => {
  const warnings = [];
  const logger = { warn: (line) => warnings.push(line), info: () => undefined };
  const options = { ...(await standIn(t)).options, logger };
  const clients = [];

  await (await first.openGuardian(options)).close();
  for (const difference of [{}, { keys: ['count'] }, { service: `${options.service}-other` }]) {
    clients.push(await first.openGuardian({ ...options, ...difference }));
  }
  assert.deepEqual(warnings, []);

  clients.push(await second.openGuardian(options), await first.openGuardian(options));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /second client.*globalThis/);
  await Promise.all(clients.map((client) => client.close()));
});
