// A stand-in for a node, and other things that several tests need.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const folder = mkdtempSync(join(tmpdir(), 'guardian-node-'));
process.on('exit', () => rmSync(folder, { recursive: true }));

export async function until(condition) {
  const deadline = performance.now() + 120_000;
  while (!(await condition())) {
    assert.ok(performance.now() < deadline, `never true: ${condition}`);
    await sleep(10);
  }
}

export function runNode(words, variables = {}) {
  const env = { ...process.env, GUARDIAN_TEST_PATIENCE: '1000', ...variables };
  return promisify(execFile)(process.execPath, words, { cwd: import.meta.dirname, env, timeout: 120_000 });
}

/** A promise with a method that resolves it. */
export function gate() {
  let open;
  const promise = new Promise((resolve) => (open = resolve));
  return Object.assign(promise, { open });
}

export async function serve(t, handler) {
  const server = createServer({ keepAliveTimeout: 0 }, handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  return { server, url: `http://127.0.0.1:${server.address().port}` };
}

/** Each stream has one config, `count`, whose document is the number of streams so far. */
export async function standIn(t) {
  const shutdowns = [];
  const reports = [];
  let streams = 0;
  const { server, url } = await serve(t, async (request, response) => {
    if (request.method === 'PUT') reports.push(await json(request).catch(() => ({})));
    if (request.method === 'DELETE') shutdowns.push(request.url);
    if (request.method !== 'GET') return response.writeHead(204).end();
    const state = { revision: ++streams, full: true, put: [{ key: 'count', content: streams }] };
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.write(`event: state\ndata: ${JSON.stringify(state)}\nid: ${streams}\n\n`);
  });
  return { server, shutdowns, reports, options: optionsFor(url) };
}

export function optionsFor(url) {
  const service = `test-${new URL(url).port}`;
  return {
    servers: [url],
    project: 'shop',
    token: 'gdn_test',
    service,
    cacheDir: mkdtempSync(join(folder, 'cache-')),
    timeoutMs: 600_000,
  };
}

export const instanceOf = (guardian) => guardian[Symbol.for('guardian-config-sdk.instance')]();

/** A boolean flag with this rule, whose default variant is `off`. */
export function flagWith(targeting) {
  return { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off', targeting };
}

/** The results of each route and variant of a client, such as `{ 'GET /a': '2 success, 1 failure' }`. */
export function resultsOf(guardian) {
  const { routes, variants } = instanceOf(guardian).routes.save();
  const inWords = (tally) => Object.entries(tally).flatMap(([kind, count]) => (count ? [`${count} ${kind}`] : []));
  return Object.fromEntries([...routes, ...variants].map(([key, { newer }]) => [key, inWords(newer).join(', ')]));
}

/** A fake with a provider, in which the flag `new` has just changed. It is on for the user `ann`. */
export async function withChangedFlag(t) {
  const { OpenFeature } = await import('@openfeature/server-sdk');
  const { fakeGuardian } = await import('guardian-config-sdk');
  const { GuardianProvider } = await import('guardian-config-sdk/openfeature');
  const guardian = await fakeGuardian({ new: flagWith(), old: flagWith() });
  await OpenFeature.setProviderAndWait(t.name, new GuardianProvider(guardian));
  await guardian.set('new', flagWith({ if: [{ '==': [{ var: 'targetingKey' }, 'ann'] }, 'on', 'off'] }));

  const isOn = (key, targetingKey) => OpenFeature.getClient(t.name).getBooleanValue(key, false, { targetingKey });
  const failIfNew = async (user) => assert.ok(!(await isOn('old', user)) && !(await isOn('new', user)));
  return { guardian, failIfNew };
}
