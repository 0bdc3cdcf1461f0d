// The names of routes and variants with the real frameworks, and what a client does with their counts.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import express5 from 'express';
import express4 from 'express-4';
import Fastify from 'fastify';
import { fakeGuardian, fastifyHook, openGuardian } from 'guardian-config-sdk';
import earlyRouter from 'router-2.2';
import { Client } from '../dist/client.js';
import { IsolationGuard } from '../dist/isolation.js';
import { EMPTY_STATE } from '../dist/state.js';
import { gate, resultsOf, runNode, serve, standIn, until, withChangedFlag } from './support.mjs';

async function request(guardian, url, paths, options) {
  const ended = () => Client.instanceOf(guardian).signals.read().http?.total ?? 0;
  for (const path of paths) {
    const before = ended();
    await (await fetch(url + path, options)).text();
    await until(() => ended() > before);
  }
}

const answer = ({ query }, response) => (query.fail ? assert.fail('thrown') : response.end());

for (const [name, { express, Router }] of Object.entries({
  'Express 5': { express: express5, Router: express5.Router },
  'Express 5 with an early router': { express: express5, Router: earlyRouter },
  'Express 4': { express: express4, Router: express4.Router },
})) {
  test(`in ${name}, a route has the patterns of its mounts, also after an exception or a refusal`, async (t) => {
    const guardian = await fakeGuardian();
    const app = express().set('env', 'test').use(guardian.middleware());
    app.use(({ query }, response, next) => (query.refuse ? response.sendStatus(429) : next()));
    const shop = Router().use('/orders', Router().get('/', answer).get('/:id', answer));
    app.use(Router().use('/shops/:shop', shop).use('/users', Router().get('/:id', answer)));
    app.use('/admin/:team', express().get('/keys', answer));
    const { url } = await serve(t, app);

    const orders = ['/shops/acme/orders/1?fail=1', '/shops/other/orders/2', '/shops/other/orders/2?refuse=1'];
    await request(guardian, url, [...orders, '/shops/acme/orders', '/USERS/3', '/unknown']);
    await request(guardian, url, ['/admin/red/keys', '/admin/blue/keys?fail=1']);
    assert.deepEqual(resultsOf(guardian), {
      '*': '4 success, 1 client_error, 2 failure',
      'GET /shops/:shop/orders/:id': '1 success, 1 client_error, 1 failure',
      'GET /shops/:shop/orders': '1 success',
      'GET /users/:id': '1 success',
      'GET /admin/:team/keys': '1 success, 1 failure',
    });
  });

  test(`in ${name}, a mount with a regular expression reveals no value`, async (t) => {
    const guardian = await fakeGuardian();
    const app = express().use(guardian.middleware());
    app.use(Router().use(/^\/t-\w+/, Router().get(['/a', '/b'], answer)));
    await request(guardian, (await serve(t, app)).url, ['/t-acme/a']);
    const route = Object.keys(resultsOf(guardian)).find((name) => name !== '*');
    assert.match(route, /^GET .+\/a,\/b$/);
    assert.doesNotMatch(route, /acme/);
  });
}

test('in Fastify, a route has the prefix of its plugin, also if a hook refuses it', async (t) => {
  const guardian = await fakeGuardian();
  const app = Fastify({ forceCloseConnections: true }).addHook('onRequest', fastifyHook(guardian));
  t.after(() => app.close());
  app.addHook('onRequest', async ({ query }, reply) => query.refuse && reply.code(401).send());
  app.register(async (plugin) => plugin.get('/:id', async () => 'good'), { prefix: '/shops/:shop' });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  await request(guardian, url, ['/shops/acme/1?refuse=1', '/shops/other/2', '/unknown']);
  const results = '1 success, 1 client_error';
  assert.deepEqual(resultsOf(guardian), { '*': results, 'GET /shops/:shop/:id': results });
});

/** Each serves `POST /:user`, and evaluates flags after it has read the body. */
const SERVERS = {
  Express: (t, guardian, handle) => {
    const app = express5().set('env', 'test').use(guardian.middleware(), express5.text());
    app.post('/:user', ({ params }, response) => handle(params.user).then(() => response.end()));
    return serve(t, app);
  },
  Fastify: async (t, guardian, handle) => {
    const app = Fastify({ forceCloseConnections: true }).addHook('onRequest', fastifyHook(guardian));
    t.after(() => app.close());
    app.post('/:user', ({ params }) => handle(params.user).then(String));
    return { url: await app.listen({ host: '127.0.0.1', port: 0 }) };
  },
  'node:http': (t, guardian, handle) => serve(t, guardian.wrap(plainHandler(handle))),
  'a server without the middleware': (t, guardian, handle) => {
    guardian.countAllRequests();
    guardian.countAllRequests();
    t.after(() => guardian.close());
    return serve(t, plainHandler(handle));
  },
};

const plainHandler = (handle) => (request, response) =>
  request.resume().on('end', async () => {
    await handle(request.url.slice(1)).catch(() => response.writeHead(500));
    response.end();
  });

for (const [name, start] of Object.entries(SERVERS)) {
  test(`in ${name}, concurrent requests count under their variants of a flag that has changed`, async (t) => {
    const { guardian, failIfNew } = await withChangedFlag(t);
    const { url } = await start(t, guardian, failIfNew);
    const post = async (user) => (await fetch(`${url}/${user}`, { method: 'POST', body: 'x'.repeat(90_000) })).text();
    await Promise.all(['ann', 'bob', 'ann', 'eve', 'joe'].map(post));
    await until(() => resultsOf(guardian)['*'] === '3 success, 2 failure');
    const variants = Object.entries(resultsOf(guardian)).filter(([key]) => key.startsWith('*\n'));
    assert.deepEqual(Object.fromEntries(variants), { '*\nnew\non': '2 failure', '*\nnew\noff': '3 success' });
  });
}

test('a job has the name that it is given, or that of its function', async (t) => {
  const { guardian, failIfNew } = await withChangedFlag(t);
  await guardian.job(() => undefined);
  await guardian.job(Date.now.bind(Date));
  await assert.rejects(guardian.job(() => failIfNew('ann'), { name: 'mail' }));
  assert.deepEqual(resultsOf(guardian), {
    job: '1 success',
    'job now': '1 success',
    'job mail': '1 failure',
    'job mail\nnew\non': '1 failure',
  });
});

test('work has an asynchronous context only while a flag is watched', async (t) => {
  const { guardian, failIfNew } = await withChangedFlag(t);
  await guardian.job(() => failIfNew('bob'), { name: 'early' });

  const later = performance.now() + 15 * 60_000;
  t.mock.method(performance, 'now', () => later);
  const run = t.mock.method(AsyncLocalStorage.prototype, 'run');
  await guardian.job(() => failIfNew('bob'), { name: 'late' });
  assert.equal(run.mock.callCount(), 0);
  assert.deepEqual(Object.keys(resultsOf(guardian)), ['job early', 'job late', 'job early\nnew\noff']);
});

test('the next process with the same id continues the counts, unless their file is damaged or outdated', async (t) => {
  const { options } = await standIn(t);
  const files = () => fs.readdirSync(options.cacheDir).filter((name) => name.endsWith('.routes'));
  const path = () => join(options.cacheDir, files()[0]);
  const afterOneJob = async () => {
    const guardian = await openGuardian({ ...options, logger: { warn: () => undefined } });
    assert.deepEqual(files(), []);
    await guardian.job(() => undefined);
    await guardian.close();
    return resultsOf(guardian).job;
  };
  const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)})
    .then((guardian) => guardian.job(() => undefined)).then(() => process.exit())`;

  await runNode(['--eval', program]);
  assert.equal(fs.statSync(path()).mode & 0o777, 0o600);
  assert.equal(await afterOneJob(), '2 success');
  fs.writeFileSync(path(), fs.readFileSync(path(), 'utf8').replace('"success":2', '"success":7'));
  assert.equal(await afterOneJob(), '1 success');
  fs.utimesSync(path(), 0, 0);
  assert.equal(await afterOneJob(), '1 success');

  // An earlier release has saved it in another format.
  const [, json] = fs.readFileSync(path(), 'utf8').split('\n');
  fs.writeFileSync(path(), `${hash('sha256', `node 2\n${json}`).slice(0, 32)}\n${json}`);
  assert.equal(await afterOneJob(), '1 success');
});

const BROKEN = { before: { ok: 5 }, after: { ok: 2, fail: 3 }, silentSeconds: 62 };

for (const [name, { before, after, silentSeconds, isRejected = false }] of Object.entries({
  'most work fails': { ...BROKEN, isRejected: true },
  'most work is stuck': { ...BROKEN, after: { hang: 5 }, isRejected: true },
  '30 % of the work fails': { ...BROKEN, after: { ok: 14, fail: 6 }, isRejected: true },
  'just over 5 % fail or are stuck': { ...BROKEN, after: { ok: 94, fail: 3, hang: 2 }, isRejected: true },
  '5 % of the work fails': { ...BROKEN, after: { ok: 95, fail: 5 } },
  'only four calls fail': { ...BROKEN, after: { ok: 6, fail: 4 } },
  '46 % fail after 20 %': { ...BROKEN, before: { ok: 4, fail: 1 }, after: { ok: 54, fail: 46 }, isRejected: true },
  '44 % fail after 20 %': { ...BROKEN, before: { ok: 4, fail: 1 }, after: { ok: 56, fail: 44 } },
  'a node was heard within a minute': { ...BROKEN, silentSeconds: 59 },
  'half of the work succeeds': { ...BROKEN, after: { ok: 3, fail: 3 } },
  'there is little work': { ...BROKEN, after: { fail: 4 } },
  'there was little work before': { ...BROKEN, before: { ok: 4 } },
  'the work has failed before': { ...BROKEN, before: { ok: 3, fail: 3 } },
})) {
  test(`a client that is cut off ${isRejected ? 'rejects its newest' : 'keeps its'} candidate if ${name}`, async () => {
    const guardian = await fakeGuardian();
    const instance = Client.instanceOf(guardian);
    const jobs = { ok: () => undefined, fail: () => assert.fail(), hang: gate };
    const work = async (counts) => {
      for (const [kind, count] of Object.entries(counts)) {
        const runs = Promise.allSettled(Array.from({ length: count }, () => guardian.job(jobs[kind])));
        if (kind !== 'hang') await runs;
      }
    };
    await work(before);
    const candidate = (key) => ({ changes: new Map([[key, { json: '1', secrets: [], isFlag: false }]]) });
    await instance.offer({ ...EMPTY_STATE, candidates: new Map([7, 8].map((id) => [id, candidate(`key${id}`)])) });

    const guard = new IsolationGuard(instance);
    const began = performance.now();
    guard.check(began - 1000);
    guard.noteContact();
    for (let second = 0; second <= silentSeconds; second++) {
      guard.check(began + second * 1000);
      if (second === 30) await work(after);
    }
    assert.deepEqual([...instance.rejectedCandidates.keys()], isRejected ? [8] : []);
    if (isRejected)
      assert.match(instance.rejectedCandidates.get(8), /reached no node for 60 s, and much more of its work/);
  });
}
