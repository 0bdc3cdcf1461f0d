// The hook for Fastify.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import Fastify from 'fastify';
import { fakeGuardian, fastifyHook, openGuardian } from 'guardian-config-sdk';
import { Client } from '../dist/client.js';
import { standIn, until } from './support.mjs';

function application(t, guardian) {
  const app = Fastify({ forceCloseConnections: true }).addHook('onRequest', fastifyHook(guardian));
  t.after(() => app.close());
  const { work, signals } = Client.instanceOf(guardian);
  return { app, work, signals, listen: () => app.listen({ host: '127.0.0.1', port: 0 }) };
}

test('each outcome counts once, also in a plugin and without a route', async (t) => {
  const { app, work, signals, listen } = application(t, await fakeGuardian());
  app.get('/good', async () => 'good');
  app.register(async (plugin) => plugin.get('/throw', () => assert.fail('thrown')));
  const url = await listen();

  for (const path of ['good', 'throw', 'unknown']) await (await fetch(`${url}/${path}`)).text();
  await until(() => signals.read().http.total === 3);
  const { started, finished, failed, client_errors } = work.read();
  assert.deepEqual([started, finished, failed, client_errors, signals.read().http.bad], [3, 3, 1, 1, 1]);
});

test('a stream that fails after its start is bad', async (t) => {
  const { app, signals, listen } = application(t, await fakeGuardian());
  const source = new Readable({ read: () => undefined });
  source.push('x');
  app.get('/', async () => source);
  const call = get(await listen()).on('error', () => undefined);
  await once(call, 'response');

  source.destroy(new Error('lost'));
  await until(() => signals.read().http);
  assert.deepEqual(signals.read().http, { total: 1, bad: 1 });
});

test('with a maximum age, the handler runs once, with renewed values', async (t) => {
  const guardian = await openGuardian({ ...(await standIn(t)).options, maxAgeMs: 0 });
  t.after(() => guardian.close());
  const count = await guardian.bind('count', Number);
  const before = count.get();
  const { app, listen } = application(t, guardian);
  const seen = [];
  app.get('/', async () => seen.push(count.get()));

  await (await fetch(await listen())).text();
  assert.deepEqual(seen, [before + 1]);
});

test("an application's tests can inject requests", async (t) => {
  const { app, work } = application(t, await fakeGuardian());
  app.get('/', async () => 'good');
  assert.equal((await app.inject('/')).body, 'good');
  assert.equal(work.read().finished, 1);
});
