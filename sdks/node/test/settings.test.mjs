// Mistakes in the settings.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openGuardian } from 'guardian-config-sdk';
import { optionsFor, serve, standIn } from './support.mjs';

test('a misspelt option fails the start', async (t) => {
  const { options } = await standIn(t);
  await assert.rejects(openGuardian({ ...options, env: 'production' }), /unknown option env: .*environment/);
});

test('a wrong path names its setting', async (t) => {
  const problem = JSON.stringify({ code: 'route_not_found', detail: 'see /openapi.yaml' });
  const { url } = await serve(t, (_, response) => response.writeHead(404, { 'Guardian-Retry': 'never' }).end(problem));
  await assert.rejects(openGuardian(optionsFor(`${url}/api/v1`)), /the path in GUARDIAN_SERVER/);
});
