// An issuer of workload tokens. The npm package jose makes its keys and all signatures.
// Usage: node issuer.mjs <folder with node_modules>; prints its address, and ends with its standard input.
/* global console, process */
import { createRequire } from 'node:module';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';

const require = createRequire(join(process.argv[2], 'package.json'));
const jose = await import(pathToFileURL(require.resolve('jose')));
const pairs = new Map();
const published = [];
let fetches = 0;

async function pair({ kid, alg }) {
  if (!pairs.has(kid)) pairs.set(kid, await jose.generateKeyPair(alg));
  return pairs.get(kid);
}

const routes = {
  '/.well-known/openid-configuration': () => ({ issuer, jwks_uri: `${issuer}/keys` }),
  '/keys': () => {
    fetches += 1;
    return { keys: published };
  },
  '/fetches': () => fetches,
  // Publishes a key, and returns it in PEM.
  '/publish': async (key) => {
    const { publicKey } = await pair(key);
    published.push({ ...(await jose.exportJWK(publicKey)), ...key });
    return jose.exportSPKI(publicKey);
  },
  '/sign': async ({ key, header, claims }) =>
    new jose.SignJWT(claims).setProtectedHeader(header ?? key).sign((await pair(key)).privateKey),
};
const server = createServer(async (request, response) => {
  const route = routes[request.url];
  const body = await route?.(request.method === 'POST' ? await json(request) : undefined);
  response.writeHead(route ? 200 : 404, { 'content-type': 'application/json' }).end(JSON.stringify(body));
});
await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
const issuer = `http://127.0.0.1:${server.address().port}`;
console.log(issuer);
process.stdin.on('end', () => process.exit()).resume();
