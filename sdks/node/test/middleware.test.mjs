// The middleware, with node:http and Express.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, ServerResponse } from 'node:http';
import { pipeline, Readable } from 'node:stream';
import { test } from 'node:test';
import express from 'express';
import { fakeGuardian, openGuardian } from 'guardian-config-sdk';
import { Client } from '../dist/client.js';
import { gate, serve, standIn, until } from './support.mjs';

async function observed() {
  const guardian = await fakeGuardian();
  const events = { http: [], http_slow: [] };
  const { signals, work } = Client.instanceOf(guardian);
  signals.observe = (name, ok) => events[name].push(ok);
  return { guardian, events, work };
}

test('in Express, only server errors are bad', async (t) => {
  const { guardian, events } = await observed();
  const app = express()
    .set('env', 'test')
    .use(guardian.middleware({ slowMs: Infinity }));
  app.get('/throw', () => Promise.reject(new Error('thrown')));
  app.get('/:status', (request, response) => response.sendStatus(Number(request.params.status)));
  const { url } = await serve(t, app);
  for (const path of [200, 404, 500, 'throw']) await (await fetch(`${url}/${path}`)).text();
  await until(() => events.http.length === 4);
  assert.deepEqual(events, { http: [true, true, false, false], http_slow: [true, true, true, true] });
});

test('an exception of a handler is counted once, and thrown on', async (t) => {
  const { guardian, events } = await observed();
  for (const handler of [() => assert.fail('thrown'), async () => assert.fail('thrown')]) {
    const { url } = await serve(t, async (request, response) => {
      await assert.rejects(async () => guardian.wrap(handler)(request, response), /thrown/);
      response.end();
    });
    await (await fetch(url)).text();
  }
  assert.deepEqual(events.http, [false, false]);
});

test('a stream flows, and only the time until its start counts', async (t) => {
  const { guardian, events } = await observed();
  const released = gate();
  const handler = (_, response) => {
    response.write('first');
    return released.then(() => response.end());
  };
  const { url } = await serve(t, guardian.wrap(handler, { slowMs: 0 }));
  const [response] = await once(get(url), 'response');
  assert.equal(String(await once(response, 'data')), 'first');
  assert.deepEqual(events, { http: [], http_slow: [false] });
  released.open();
  await until(() => events.http.length > 0);
  assert.deepEqual(events, { http: [true], http_slow: [false] });
});

/** Each acts on a response that has started. */
const ENDS = {
  'an exception': { isGood: false, act: ({ next }) => next(new Error('thrown')) },
  'a source that fails': { isGood: false, act: ({ source }) => source.destroy(new Error('lost')) },
  'a caller that closes': { isGood: true, act: ({ call }) => call.destroy() },
  'a caller that resets': { isGood: true, act: ({ call }) => call.socket.resetAndDestroy() },
  'a shutdown': { isGood: true, act: ({ server }) => server.close().closeAllConnections() },
};

for (const [name, { isGood, act }] of Object.entries(ENDS)) {
  test(`in Express, a stream that is ended by ${name} is ${isGood ? 'good' : 'bad'}`, async (t) => {
    const { guardian, events, work } = await observed();
    const source = new Readable({ read: () => undefined });
    const entered = gate();
    const app = express().set('env', 'test').use(guardian.middleware());
    app.get('/', (_, response, next) => {
      pipeline(source, response, () => undefined);
      source.push('x');
      entered.open(next);
    });
    const { url, server } = await serve(t, app);
    const call = get(url).on('error', () => undefined);
    await once(call, 'response');

    act({ call, server, source, next: await entered });
    await until(() => events.http.length > 0);
    assert.deepEqual(events.http, [isGood]);
    assert.equal(work.read().finished, 1);
    assert.equal(work.read().failed, isGood ? 0 : 1);
  });
}

test('a request whose caller left during an earlier middleware is neither open nor finished', async (t) => {
  const { guardian, events, work } = await observed();
  const answered = gate();
  const app = express().use((_, response, next) => {
    response.on('close', () => next());
    call.destroy();
  });
  app.use(guardian.middleware(), (_, response) => answered.open(response.end()));
  const call = get((await serve(t, app)).url).on('error', () => undefined);

  await answered;
  const { started, finished, oldest_open_ms } = work.read();
  assert.deepEqual({ started, finished, oldest_open_ms }, { started: 1, finished: 0, oldest_open_ms: 0 });
  assert.deepEqual(events.http, []);
});

test('open work may end in any order', async () => {
  const { work } = await observed();
  const [first, second, third] = [work.begin(), work.begin(), work.begin()];
  work.finish(first, 'good');
  work.abandon(third);
  assert.deepEqual([work.openSince(second.beganAt), work.openSince(Infinity)], [1, 1]);
});

test('a handler can switch protocols', async (t) => {
  const { guardian, events, work } = await observed();
  const headers = { Connection: 'Upgrade', Upgrade: 'echo' };
  const { url } = await serve(
    t,
    guardian.wrap((_, response) => response.writeHead(101, headers).end()),
  );
  const [response, socket] = await once(get(url, { headers }), 'upgrade');
  socket.destroy();
  assert.equal(response.headers.upgrade, 'echo');
  assert.deepEqual(events.http, []);
  assert.equal(work.read().oldest_open_ms, 0);
});

test('a connection that a WebSocket library takes over is not counted, however it ends', async (t) => {
  const { guardian, events, work } = await observed();
  const { url, server } = await serve(t);
  const closed = gate();
  server.on('upgrade', (request, socket) => {
    const response = new ServerResponse(request);
    response.assignSocket(socket);
    guardian.middleware()(request, response, () => socket.destroy());
    assert.ok(!Object.hasOwn(response, 'writeHead'));
    socket.on('close', closed.open);
  });
  get(url, { headers: { Connection: 'Upgrade', Upgrade: 'echo' } }).on('error', () => undefined);

  await closed;
  assert.deepEqual(events, { http: [], http_slow: [] });
  assert.equal(work.read().started, 0);
});

test('with a maximum age, the middleware refreshes, and concurrent uses share a request', async (t) => {
  const guardian = await openGuardian({ ...(await standIn(t)).options, maxAgeMs: 0 });
  const count = await guardian.bind('count', Number);
  const before = count.get();
  const { url } = await serve(
    t,
    guardian.wrap((_, response) => response.end(String(count.get()))),
  );
  assert.equal(await (await fetch(url)).json(), before + 1);
  await Promise.all([guardian.refresh(), guardian.refresh()]);
  assert.equal(count.get(), before + 2);
  await guardian.close();
});
