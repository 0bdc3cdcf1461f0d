// Private certificate authorities and proxies, including the request that an exiting process sends from a thread.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { folder, runNode, serve, standIn } from './support.mjs';

const caFile = join(folder, 'ca.pem');
const keyFile = join(folder, 'key.pem');
const request = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test'.split(' ');
const address = ['-addext', 'subjectAltName=IP:127.0.0.1'];
execFileSync('openssl', [...request, ...address, '-out', caFile, '-keyout', keyFile], { stdio: 'pipe' });

async function secureStandIn(t) {
  const plain = await standIn(t);
  const [handler] = plain.server.listeners('request');
  const server = createServer({ cert: readFileSync(caFile), key: readFileSync(keyFile) }, handler);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { ...plain, options: { ...plain.options, caFile, servers: [`https://127.0.0.1:${server.address().port}`] } };
}

for (const [name, start] of Object.entries({ HTTP: standIn, 'HTTPS and a private CA': secureStandIn })) {
  test(`with ${name}, a client starts and reports its exit, and uses no proxy`, async (t) => {
    const { options, shutdowns } = await start(t);
    const proxy = await serve(t);
    const connected = t.mock.fn((socket) => socket.destroy());
    proxy.server.on('connection', connected);
    const variables = { NO_PROXY: '', no_proxy: '' };
    for (const name of ['HTTPS_PROXY', 'HTTP_PROXY', 'https_proxy', 'http_proxy']) variables[name] = proxy.url;

    const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)}).then(() => process.exit())`;
    await runNode(['--eval', program], variables);
    assert.equal(shutdowns.length, 1);
    assert.equal(connected.mock.callCount(), 0);
  });
}
