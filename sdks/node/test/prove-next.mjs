// The README's recipe for Next.js, against a real server. `scripts/sdks prove node` provides it and the packages.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { folder, until } from './support.mjs';

const { GUARDIAN_BIN, NEXT_PACKAGES } = process.env;
assert.ok(GUARDIAN_BIN && NEXT_PACKAGES, 'run this with `scripts/sdks prove node`');
const source = dirname(import.meta.dirname);
const NEXT = 'node_modules/next/dist/bin/next';
const LAYOUT = 'export default ({ children }) => <html><body>{children}</body></html>;';
const SHARDS = `import { configs } from '../../../guardian.js';
export async function GET() {
  const { flags } = await configs();
  if (await flags.getBooleanValue('web.new-shards', false)) throw new Error('there are no shards');
  return new Response('ok');
}`;
const CACHE = join(folder, 'cache');
const env = { ...process.env, GUARDIAN_CACHE_DIR: CACHE, NEXT_TELEMETRY_DISABLED: '1' };
const options = { cwd: folder, env, timeout: 600_000 };

const run = (program, ...words) => execFileSync(program, words, { ...options, encoding: 'utf8', stdio: 'pipe' });
const guardian = (...words) => run(GUARDIAN_BIN, ...words);
const instances = () => guardian('instance', 'list', '--label', 'service=web', '-o', 'name').match(/.+/g) ?? [];

function writeApplication() {
  // Next.js follows no symbolic link out of the application's folder.
  run('bash', '-c', 'cp -al "$0" . || cp -a --remove-destination "$0" .', NEXT_PACKAGES);
  for (const name of ['package.json', 'dist']) {
    cpSync(join(source, name), join(folder, 'node_modules/guardian-config-sdk', name), { recursive: true });
  }

  const recipe = [...readFileSync(join(source, 'README.md'), 'utf8').matchAll(/```js\n\/\/ (\S+\.js)\n(.*?)```/gs)];
  const files = { 'package.json': '{}', 'app/layout.js': LAYOUT, 'app/api/shards/route.js': SHARDS };
  for (const [, path, code] of recipe) files[path] = code;
  for (const [path, code] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), code);
  }
}

test('with Next.js, one instance gets changes, counts requests, and reports its shutdown', async (t) => {
  writeApplication();
  // The config does not exist yet, so a build that reads it fails.
  run(process.execPath, NEXT, 'build');
  guardian('set', 'web.banner', '{"text": "first banner"}');
  guardian('flag', 'set', 'web.new-search');
  guardian('flag', 'on', 'web.new-search');
  guardian('flag', 'set', 'web.new-shards');

  const server = spawn(process.execPath, [NEXT, 'start', '--hostname', '127.0.0.1', '--port', '0'], options);
  t.after(() => server.kill());
  let printed = '';
  for (const output of [server.stdout, server.stderr]) output.on('data', (text) => (printed += text));
  await until(() => /Ready/.test(printed) || assert.equal(server.exitCode, null, printed));
  const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(printed);
  const page = async () => (await fetch(url)).text();
  const isNew = async () => (await (await fetch(`${url}/api/search`)).json()).isNew;

  await until(() => instances().length > 0);
  assert.match(await page(), /first banner/);
  assert.equal(await isNew(), true);

  guardian('set', 'web.banner', '{"text": "second banner"}');
  guardian('flag', 'kill', 'web.new-search');
  await until(async () => (await page()).includes('second banner') && !(await isNew()));
  assert.equal(instances().length, 1);

  const shards = async () => (await fetch(`${url}/api/shards`)).status;
  for (let count = 0; count < 5; count++) assert.equal(await shards(), 200);
  guardian('flag', 'on', 'web.new-shards');
  await until(async () => (await shards()) === 500);
  assert.doesNotMatch(printed, /guardian: /);

  server.kill();
  await once(server, 'exit');
  await until(() => instances().length === 0);

  // A clean end leaves the counts to the next process.
  const file = readdirSync(CACHE).find((name) => name.endsWith('.routes'));
  const { routes, variants } = JSON.parse(readFileSync(join(CACHE, file), 'utf8').split('\n')[1]);
  const failures = [...routes, ...variants].filter(([, counts]) => counts.failures).map(([key]) => key);
  const failed = ['*', 'GET /api/shards'].flatMap((route) => [route, `${route}\nweb.new-shards\non`]);
  assert.deepEqual(failures.sort(), failed);
});
