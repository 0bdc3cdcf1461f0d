// Serves page.mjs on PAGE_PORT, opens it in Chromium, and prints the lines that the page sends.
import { spawn } from 'node:child_process';
import console from 'node:console';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import process from 'node:process';
import { text } from 'node:stream/consumers';
import { URL, URLSearchParams } from 'node:url';

const { env } = process;
const files = {
  '@openfeature/core': 'node_modules/@openfeature/core/dist/esm/index.js',
  '@openfeature/web-sdk': 'node_modules/@openfeature/web-sdk/dist/esm/index.js',
  '@openfeature/ofrep-core': 'node_modules/@openfeature/ofrep-core/index.esm.js',
  '@openfeature/ofrep-web-provider': 'node_modules/@openfeature/ofrep-web-provider/index.esm.js',
  page: 'page.mjs',
};
const imports = Object.fromEntries(Object.keys(files).map((name) => [name, `/${name}`]));
const page = `<!doctype html><script type="importmap">${JSON.stringify({ imports })}</script>
<script type="module" src="/page"></script>`;

const server = createServer(async (request, response) => {
  const file = files[request.url.slice(1)];
  if (request.url === '/print') console.log(await text(request));
  response.setHeader('Content-Type', file ? 'text/javascript' : 'text/html');
  response.end(file ? readFileSync(new URL(file, import.meta.url)) : page);
});
server.listen(Number(env.PAGE_PORT), '127.0.0.1', () => {
  const options = new URLSearchParams({ url: env.OFREP_URL, key: env.GUARDIAN_KEY });
  const flags = `--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking
    --disable-component-update --disable-sync --enable-logging=stderr`.split(/\s+/);
  flags.push(`--user-data-dir=${env.PROFILE}`, '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1');
  if (process.getuid() === 0) flags.push('--no-sandbox');
  const browser = spawn(env.CHROMIUM, [...flags, `http://127.0.0.1:${env.PAGE_PORT}/#${options}`], { stdio: 'inherit' });
  browser.on('exit', () => process.exit(1));
});
