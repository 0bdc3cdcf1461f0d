// The start, the end and the slots of a client.

import assert from 'node:assert/strict';
import cluster from 'node:cluster';
import { getEventListeners, once } from 'node:events';
import fs from 'node:fs';
import { test } from 'node:test';
import { inspect, promisify } from 'node:util';
import { openGuardian } from 'guardian-config-sdk';
import { claimSlot } from '../dist/slot.js';
import { optionsFor, runNode, serve, standIn, until } from './support.mjs';

const node = (...words) => runNode(words);

test('the process lives while it awaits open and close', async (t) => {
  const { options } = await standIn(t);
  const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)})
    .then((guardian) => guardian.close()).then(() => console.log('closed'))`;
  assert.equal((await node('--eval', program)).stdout, 'closed\n');
});

test('the workers of a cluster have their own slots, exit by themselves, and report their shutdown', async (t) => {
  const { options, shutdowns } = await standIn(t);
  await node('worker.mjs', JSON.stringify(options));
  await until(() => shutdowns.length >= 3);
  assert.deepEqual(shutdowns.map((path) => /:(\w+)\?boot_id=/.exec(path)[1]).sort(), ['0', '1', '2']);
});

test('the primary of a cluster leaves the fleet at its first fork, and still gets configs', async (t) => {
  const { options, shutdowns, server } = await standIn(t);
  const streams = [];
  server.on('request', ({ method, headers }) => method === 'GET' && streams.push('guardian-instance' in headers));
  const guardian = await openGuardian(options);
  t.after(() => guardian.close());
  const count = await guardian.bind('count', Number);

  cluster.setupPrimary({ execArgv: ['--version'], silent: true });
  await once(cluster.fork(), 'exit');
  await until(() => shutdowns.length === 1 && count.get() === 2);
  assert.deepEqual(streams, [true, false]);
});

const ENDS = [
  { code: 'throw new Error("lost")', status: 1, crash: 'uncaught error: lost' },
  { code: 'process.exit(3)', status: 3, crash: 'the process exited with status 3' },
  { code: 'process.exitCode = 4', status: 4, crash: 'the process exited with status 4' },
  { code: 'process.exit(143)', status: 143 },
  { code: 'process.on("uncaughtException", () => {}); throw new Error("handled")', status: 0 },
];

for (const { code, status, crash } of ENDS) {
  test(`${code} reports the last job and a ${crash ? 'crash' : 'shutdown'}`, async (t) => {
    const { options, shutdowns, reports } = await standIn(t);
    const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)})
      .then((guardian) => guardian.job(() => {})).then(() => { ${code} })`;
    const result = await node('--eval', program).catch((error) => error);

    assert.equal(result.code ?? 0, status);
    assert.equal(reports.at(-1).crash, crash);
    assert.equal(reports.at(-1).measures.work.finished, 1);
    assert.equal(shutdowns.length, crash ? 0 : 1);
  });
}

test('a signal cancels the start', async (t) => {
  const controller = new AbortController();
  const { url } = await serve(t, () => controller.abort());
  for (const signal of [AbortSignal.abort(), controller.signal]) {
    await assert.rejects(openGuardian({ ...optionsFor(url), signal }), { name: 'AbortError' });
  }
});

test('a closed client leaves no connection, listener or slot', async (t) => {
  const { options, server } = await standIn(t);
  const { signal } = new AbortController();
  const listeners = process.listenerCount('beforeExit');
  await (await openGuardian({ ...options, signal })).close();
  await until(async () => (await promisify(server.getConnections).call(server)) === 0);
  assert.equal(process.listenerCount('beforeExit'), listeners);
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
  assert.match((await claimSlot(options.service)).instanceId, /:0$/);
});

test('the status shows an outage and a rejection, and printing a client shows no token', async (t) => {
  const { options, server } = await standIn(t);
  const quiet = { ...options, logger: { warn: () => undefined } };
  const first = await openGuardian(quiet);
  assert.deepEqual([first.status().fromCache, first.status().connectionError], [false, undefined]);
  await until(() => fs.readdirSync(options.cacheDir).some((name) => name.endsWith('.json')));
  await first.close();
  server.removeAllListeners('request');
  const guardian = await openGuardian({ ...quiet, timeoutMs: 1 });
  guardian.reject(new Error('no'));
  const { connectionError, ...status } = guardian.status();
  assert.ok(connectionError.includes(options.servers[0]));
  assert.deepEqual(status, {
    revision: 1,
    source: 'cache',
    fromCache: true,
    cacheError: undefined,
    rejectedKeys: { count: 'no' },
    rejectedCandidates: {},
  });
  assert.ok(!inspect(guardian, { depth: null }).includes(options.token));
  await guardian.close();
});

test('on macOS, a slot is the first file whose lock is free, or else the process id', async (t) => {
  const codes = ['EAGAIN', undefined, 'EROFS'];
  t.mock.method(fs, 'openSync', () => {
    const code = codes.shift();
    if (code) throw Object.assign(new Error(code), { code });
  });
  assert.match((await claimSlot('a b', 'darwin')).instanceId, /:a-b:1$/);
  assert.ok((await claimSlot('a b', 'darwin')).instanceId.endsWith(`:p${process.pid}`));
});
