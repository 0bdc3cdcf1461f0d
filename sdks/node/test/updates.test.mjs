// What a change costs, and how updates go on after a failure.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fakeGuardian, openGuardian } from 'guardian-config-sdk';
import { Client } from '../dist/client.js';
import { optionsFor, runNode, serve, standIn, until } from './support.mjs';

const SECRET = { key: 'database', content: { password: 'hunter22' }, secrets: ['/password'] };

/** A client that has bound `count`, with a function that sends it a change. */
async function follower(t, others = []) {
  let stream;
  let revision = 0;
  const send = (put, full) =>
    stream.write(`event: state\ndata: ${JSON.stringify({ revision: ++revision, full, put })}\nid: ${revision}\n\n`);
  const { url } = await serve(t, (request, response) => {
    if (request.method !== 'GET') return response.writeHead(204).end();
    stream = response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    send([{ key: 'count', content: 1 }, ...others], true);
  });

  const warnings = [];
  const options = optionsFor(url);
  const guardian = await openGuardian({ ...options, logger: { warn: (line) => warnings.push(line) } });
  t.after(() => guardian.close());
  const count = await guardian.bind('count', Number);
  const change = async (content, more = [], full = false) => {
    send([{ key: 'count', content }, ...more], full);
    await until(() => count.get() === content);
  };
  const cached = () => {
    const name = fs.readdirSync(options.cacheDir).find((each) => each.endsWith('.json'));
    return name ? fs.readFileSync(join(options.cacheDir, name), 'utf8') : '';
  };
  const isCached = (content) => cached().includes(`"bound":[{"key":"count","content":${content}}]`);
  return { guardian, instance: Client.instanceOf(guardian), options, warnings, change, cached, isCached };
}

test('a small change neither reads the cache nor parses another document', async (t) => {
  const large = { key: 'large', content: 'ä'.repeat(600_000) };
  const { change, cached, isCached } = await follower(t, [large, SECRET]);
  await until(() => isCached(1));
  const readFile = t.mock.method(fs.promises, 'readFile');
  const parse = t.mock.method(JSON, 'parse');

  await change(2);
  await until(() => isCached(2));
  assert.equal(readFile.mock.callCount(), 0);
  assert.ok(parse.mock.calls.every((call) => call.arguments[0].length < 1000));
  assert.equal(JSON.parse(cached()).put[1].content, large.content);
});

test('a full state keeps the configs that have not changed', async (t) => {
  const other = { key: 'other', content: {} };
  const { instance, change } = await follower(t, [other]);
  const before = instance.configToEvaluate('other');
  await change(2, [other], true);
  assert.equal(instance.configToEvaluate('other'), before);
});

test('the mask keeps no earlier version of an unbound config without secret values', async (t) => {
  const { instance, change } = await follower(t, [SECRET, { key: 'other', content: 'a hunter' }]);
  assert.equal(instance.log.reason('hunter'), 'hunter');
  await change(2, [{ key: 'other', content: '' }]);
  assert.equal(instance.log.reason('hunter'), '***');
});

test('a failed write of the cache shows in the status until one succeeds, and stops no change', async (t) => {
  const { guardian, options, warnings, change, isCached } = await follower(t);
  await until(() => isCached(1));

  for (const content of [2, 4]) {
    const writeFile = t.mock.method(fs.promises, 'writeFile', () => assert.fail('no memory'));
    await change(content);
    await until(() => guardian.status().cacheError);
    assert.match(guardian.status().cacheError, new RegExp(`${options.cacheDir}.*no memory`));

    writeFile.mock.restore();
    await change(content + 1);
    await until(() => isCached(content + 1) && !guardian.status().cacheError);
  }
  assert.equal(warnings.filter((line) => line.includes('cannot write the cache')).length, 2);
});

for (const [occasion, repeat] of Object.entries({
  'after 15 s': ({ t }) => t.mock.timers.tick(15_000),
  'at the close': ({ guardian }) => guardian.close(),
})) {
  test(`a failed write of the cache is repeated ${occasion}, without a further change`, async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const { guardian, change, isCached } = await follower(t);
    await until(() => isCached(1));
    const writeFile = t.mock.method(fs.promises, 'writeFile', () => assert.fail('no space'));
    await change(2);
    await until(() => guardian.status().cacheError);

    writeFile.mock.restore();
    await repeat({ t, guardian });
    await until(() => isCached(2));
  });
}

test('a bound config that the cache leaves out gives one warning', async (t) => {
  const { guardian, warnings, change } = await follower(t, [SECRET]);
  assert.deepEqual(warnings, []);
  await guardian.bind('database', Object);
  await change(2);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /database: .*cannot start during an outage.*cacheSecrets/);
});

for (const [task, victim] of Object.entries({
  'guardian-changes': ({ bindings }) => [bindings, 'boundKeysIn'],
  'guardian-reports': ({ signals }) => [signals, 'read'],
})) {
  test(`after an unexpected error, the task ${task} says so, and works again by itself`, async (t) => {
    const { guardian, instance, warnings, change, isCached } = await follower(t);
    const broken = t.mock.method(...victim(instance), () => assert.fail('unexpected'));
    await change(2);
    await until(() => guardian.status().connectionError);
    assert.equal(guardian.status().connectionError, `the task ${task} has failed: unexpected`);

    broken.mock.restore();
    await until(() => isCached(2) && !guardian.status().connectionError);
    assert.deepEqual(warnings, [`guardian: the task ${task} has failed: unexpected`]);
  });
}

test('a closed client says so once, and once more when it is used', async (t) => {
  const { guardian, warnings } = await follower(t);
  await Promise.all([guardian.close(), guardian.close()]);
  assert.match(guardian.status().connectionError, /closed/);
  assert.equal(warnings.length, 1);

  await Promise.all([guardian.job(Date.now), guardian.job(Date.now)]);
  assert.deepEqual(
    warnings.map((line) => line.includes('closed')),
    [true, true],
  );
});

test('a process that goes on after its event loop was empty still gets changes', async (t) => {
  const { options, shutdowns } = await standIn(t);
  const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)}).then(async (guardian) => {
    const count = await guardian.bind('count', Number);
    process.once('beforeExit', () => {
      const timer = setInterval(() => count.get() > 1 && clearInterval(timer), 10);
    });
  })`;
  assert.match((await runNode(['--eval', program])).stderr, /has left the fleet.*maxAgeMs/);
  assert.equal(shutdowns.length, 1);
});

test('with a maximum age, silent nodes cause a pause that doubles, and each attempt asks another', async (t) => {
  const nodes = [await standIn(t), await standIn(t)];
  const servers = nodes.map(({ options }) => options.servers[0]);
  const guardian = await openGuardian({ ...nodes[0].options, servers, maxAgeMs: 0, logger: { warn: () => undefined } });
  t.after(() => guardian.close());
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const handlers = nodes.map(({ server }) => server.listeners('request')[0]);
  for (const { server } of nodes) server.removeAllListeners('request');

  const errors = [];
  for (const pauseMs of [30_000, 60_000]) {
    await guardian.refresh();
    errors.push(guardian.status().connectionError);
    t.mock.timers.tick(pauseMs - 1);
    await guardian.refresh();
    assert.equal(guardian.status().connectionError, errors.at(-1));
    t.mock.timers.tick(1);
  }
  assert.deepEqual(errors.sort(), servers.map((url) => `${url}: no state in time: the node was silent for 1 s`).sort());

  for (const [at, { server }] of nodes.entries()) server.on('request', handlers[at]);
  await until(async () => {
    await guardian.refresh();
    t.mock.timers.tick(120_000);
    return !guardian.status().connectionError;
  });
});

test('a change has become stable when its own switch back follows it directly', async () => {
  const guardian = await fakeGuardian({ a: 1 });
  const instance = Client.instanceOf(guardian);
  const configs = (value) => new Map([['a', { json: String(value), secrets: [], isFlag: false }]]);
  const offer = (revision, stable, candidate) => {
    const candidates = new Map([[7, { changes: configs(candidate) }]]);
    return instance.offer({ revision, stable: configs(stable), errors: new Map(), candidates });
  };
  const a = await guardian.bind('a', Number);
  await offer(2, 1, 2);
  await offer(3, 2, 1);
  assert.deepEqual([a.get(), await guardian.atStart('a', Number)], [1, 2]);
});
