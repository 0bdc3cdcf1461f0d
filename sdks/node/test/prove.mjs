// The slow tests: both installs from a fresh copy, bundles, and the README's commands against a real server. They build
// on each other. `scripts/sdks prove node` provides the server.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { folder, runNode, standIn, until } from './support.mjs';

assert.ok(process.env.GUARDIAN_BIN && process.env.GUARDIAN_SERVER, 'run this with `scripts/sdks prove node`');
const source = dirname(import.meta.dirname);
const readme = readFileSync(join(source, 'README.md'), 'utf8');
const { devDependencies } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
const env = { ...process.env, PATH: `${folder}:${process.env.PATH}`, GUARDIAN: '../clone', GUARDIAN_CACHE_DIR: folder };
symlinkSync(process.env.GUARDIAN_BIN, join(folder, 'guardian'));

const TSC = `'${source}/node_modules/.bin/tsc' --strict --module node16 --target es2022`;
const application = join(folder, 'package file', 'application');
const block = (words) => [...readme.matchAll(/```\w+\n(.*?)```/gs)].find(([, code]) => code.includes(words))[1];
const shell = (script, cwd = application) =>
  execFileSync('bash', ['-ec', script], { cwd, env, encoding: 'utf8', stdio: 'pipe', timeout: 600_000 });

const installs = { 'package file': block('npm pack'), path: /`(npm install --install-links.*?)`/.exec(readme)[1] };
for (const [name, commands] of Object.entries(installs)) {
  test(`installed from a ${name}, it type-checks and runs as ESM and as CommonJS`, () => {
    const cwd = join(folder, name, 'application');
    const filter = (path) => !['node_modules', 'dist'].includes(basename(path));
    cpSync(source, join(folder, name, 'clone/sdks/node'), { recursive: true, filter });
    mkdirSync(cwd);
    writeFileSync(join(cwd, 'package.json'), '{}');
    shell(commands, cwd);
    assert.equal(
      shell(`node --eval 'require("guardian-config-sdk")'; ls node_modules`, cwd),
      'guardian-config-sdk\nzod\n',
    );

    const others = ['@grpc/grpc-js', '@openfeature/server-sdk', '@types/node', 'express', 'fastify', 'valibot', 'zod'];
    shell(`npm install @types/express@5 ${others.map((other) => `${other}@${devDependencies[other]}`).join(' ')}`, cwd);
    for (const file of ['consumer.mts', 'consumer.cts']) cpSync(join(source, 'test/consumer.ts'), join(cwd, file));
    // OpenFeature's declarations do not compile with those of Node 26, so only the package's own are checked.
    shell(`${TSC} --types node --noEmit node_modules/guardian-config-sdk/dist/index.d.ts >&2`, cwd);
    shell(`${TSC} --skipLibCheck consumer.mts consumer.cts >&2`, cwd);
    const printed = shell('node consumer.mjs; node consumer.cjs', cwd);
    assert.equal(printed, '1,1,1,object,true\n'.repeat(2));
  });
}

for (const [format, extension] of Object.entries({ esm: 'mjs', cjs: 'cjs' })) {
  test(`esbuild makes a bundle as ${format} with one copy of the package, also with the flag provider`, async (t) => {
    const { options, shutdowns } = await standIn(t);
    cpSync(join(source, 'test/bundled.mjs'), join(application, 'bundled.mjs'));
    writeFileSync(join(application, 'required.cjs'), "module.exports = require('guardian-config-sdk');");
    // This folder has no `node_modules`.
    const bundle = join(folder, `bundle.${extension}`);
    const esbuild = `npx --yes esbuild@0.28.2 --bundle --platform=node --format=${format} --outfile='${bundle}'`;

    shell(`${esbuild} bundled.mjs`);
    assert.equal((await runNode([bundle, JSON.stringify(options)])).stdout, '1\n');
    assert.equal(shutdowns.length, 1);

    shell(`${esbuild} consumer.mts ${format === 'esm' ? block('--banner') : ''}`);
    assert.equal((await runNode([bundle])).stdout, '1,1,1,object,true\n');
  });
}

test('the README leads to a live value and a rejection', async (t) => {
  writeFileSync(join(application, 'app.mjs'), block('setInterval'));
  const start = `${block('api-key create')} trap 'kill $!' TERM; wait`;
  const child = spawn('bash', ['-ec', start], { cwd: application, env, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill());
  let printed = '';
  child.stdout.on('data', (text) => (printed += text));
  await until(() => /^10$/m.test(printed));
  assert.throws(() => shell(`exec >&2; ${block('--stages')}`), { status: 13, stderr: /max_items: Too small/ });
  await until(() => /^20$/m.test(printed));
  assert.doesNotMatch(printed, /^0$/m);
});

test("the README's direct calls give the values of their flags", () => {
  shell(`guardian flag set checkout.new --split on=100 --on; guardian set checkout.page-size 50`);
  const opening = block('setInterval').split('const limits')[0];
  writeFileSync(join(application, 'flags.mjs'), `${opening}${block('flags.isOn')}console.log(isNew, pageSize);`);
  assert.equal(shell('node flags.mjs'), 'true 50\n');
});

test('a generated type keeps the bounds of its schema, and the server enforces its contract', () => {
  const limits = { type: 'object', required: ['max_items'], properties: { max_items: { $ref: 'schema:count' } } };
  shell(`guardian schema set count '{"type": "integer", "minimum": 1}'`);
  shell(
    `guardian schema set limits '${JSON.stringify(limits)}'; ${block('quicktype')} ${TSC} --skipLibCheck limits.ts >&2`,
  );
  const print = `const z = require('zod'), schema = require('./limits.json'), { LimitsSchema } = require('./limits.js');
    JSON.stringify(require('guardian-config-sdk').contract(${/`(z\.fromJSONSchema.*?)`/.exec(readme)[1]}))`;
  shell(`node --print "${print}" | guardian contract set checkout.limits checkout-2.4 -`);
  shell(`guardian set checkout.limits '{"max_items": 1, "new": true}'`);
  assert.throws(() => shell(`guardian set checkout.limits '{"max_items": 0}'`), { stderr: /checkout-2\.4/ });
});
