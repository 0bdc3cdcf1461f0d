// The middleware, with node:http and Express.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { test } from 'node:test';
import express from 'express';
import { fakeGuardian, openGuardian } from 'guardian-config-sdk';
import { gate, serve, standIn, until } from './support.mjs';

async function observed() {
  const guardian = await fakeGuardian();
  const events = { http: [], http_slow: [] };
  guardian.observe = (name, ok) => events[name].push(ok);
  return { guardian, events };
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

test('a handler can switch protocols', async (t) => {
  const { guardian } = await observed();
  const headers = { Connection: 'Upgrade', Upgrade: 'echo' };
  const { url } = await serve(
    t,
    guardian.wrap((_, response) => response.writeHead(101, headers).end()),
  );
  const [response, socket] = await once(get(url, { headers }), 'upgrade');
  socket.destroy();
  assert.equal(response.headers.upgrade, 'echo');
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
