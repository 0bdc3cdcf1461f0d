// Follows one key with the npm package `consul`, and prints each value. CONSUL_HTTP_TOKEN has the API key.
//
//   node follow.mjs NODE_MODULES BASE_URL KEY
import console from 'node:console';
import { createRequire } from 'node:module';
import process from 'node:process';

const [modules, baseUrl, key] = process.argv.slice(2);
const Consul = createRequire(import.meta.url)(`${modules}/consul`);
const consul = new Consul({ baseUrl, defaults: { token: process.env.CONSUL_HTTP_TOKEN } });

consul
  .watch({ method: consul.kv.get, options: { key } })
  .on('change', (entry) => console.log(`value ${entry?.Value ?? ''}`))
  .on('error', (error) => console.error(`error: ${error.message}`));
