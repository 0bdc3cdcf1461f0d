// The driver for the conformance suite (sdks/conformance/README.md).

import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { setImmediate } from 'node:timers';
import { URLSearchParams } from 'node:url';
import { fakeGuardian, openGuardian } from 'guardian-config-sdk';
import { z } from 'zod';
// Only for the driver's own lines, whose documents may have large integers.
import { parseJson, stringifyJson } from '../dist/json.js';

const Limits = z.object({
  max: z.union([z.int(), z.int64()]).refine((max) => max >= 0, 'must not be negative'),
  note: z.string().default(''),
});
const FLAG_TYPES = {
  boolean: { method: 'getBooleanDetails', fallback: false },
  string: { method: 'getStringDetails', fallback: '' },
  integer: { method: 'getNumberDetails', fallback: 0 },
  float: { method: 'getNumberDetails', fallback: 0 },
  object: { method: 'getObjectDetails', fallback: {} },
};

const bindOptions = (document) => (document ? { default: Limits.parse(document) } : undefined);
const show = ({ max, note }) => ({ max: String(max), note });

/** One client of the runner, with a method for each `op`. */
class Application {
  #guardian;
  #flags;
  #sickness;
  #bindings = new Map();
  #calls = [];
  #hanging = [];

  async open({ ca_file, timeout_ms, cache_dir, cache_secrets, max_age_ms, health, ...options }) {
    // The threshold is an option of the middleware, and `serve` has it too.
    delete options.slow_after_ms;
    this.#guardian = await openGuardian({
      ...options,
      caFile: ca_file,
      timeoutMs: timeout_ms,
      cacheDir: cache_dir,
      cacheSecrets: cache_secrets,
      maxAgeMs: max_age_ms,
      health: health ? () => this.#check() : undefined,
    });
  }

  async fake({ documents }) {
    this.#guardian = await fakeGuardian(documents);
  }

  set({ key, document }) {
    return this.#guardian.set(key, document);
  }

  async bind({ key, default: document }) {
    const binding = await this.#guardian.bind(key, Limits, bindOptions(document));
    this.#bindings.set(key, binding);
    binding.onChange(async ({ max, note }) => {
      this.#calls.push([key, String(max)]);
      if (note.startsWith('refuse')) throw new Error(note);
      if (note === 'throw') throw new TypeError('thrown');
      if (note === 'hang') await this.#hang();
      if (note === 'crash') process.kill(process.pid, 'SIGKILL');
    });
  }

  async get({ key }) {
    await this.#guardian.refresh();
    return show(this.#bindings.get(key).get());
  }

  async at_start({ key, default: document }) {
    return show(await this.#guardian.atStart(key, Limits, bindOptions(document)));
  }

  async job({ outcome, count = 1, name }) {
    const jobs = { ok: () => undefined, fail: () => Promise.reject(new Error('failed')), hang: () => this.#hang() };
    const runs = Array.from({ length: count }, () => this.#guardian.job(() => jobs[outcome](), { name }));
    if (outcome !== 'hang') await Promise.allSettled(runs);
  }

  async serve({ slow_after_ms }, client) {
    const respond = (request, response) => this.#respond(request, response, client);
    const handle = this.#guardian.wrap(respond, { slowMs: slow_after_ms });
    const server = createServer((request, response) =>
      handle(request, response).catch(() =>
        response.headersSent ? response.destroy() : response.writeHead(500).end(),
      ),
    );
    server.listen(0, '127.0.0.1').unref();
    server.on('connection', (socket) => socket.unref());
    await once(server, 'listening');
    return server.address().port;
  }

  die({ message }) {
    setImmediate(() => {
      throw new Error(message);
    });
  }

  async snapshot() {
    await this.#guardian.refresh();
    const snapshot = this.#guardian.snapshot();
    const values = [...this.#bindings].map(([key, binding]) => [key, show(snapshot.get(binding))]);
    return { revision: snapshot.revision, values: Object.fromEntries(values) };
  }

  calls() {
    return this.#calls;
  }

  release() {
    for (const resolve of this.#hanging.splice(0)) resolve();
  }

  health({ error }) {
    this.#sickness = error;
  }

  reject({ reason }) {
    this.#guardian.reject(reason);
  }

  observe({ name, ok, count = 1 }) {
    for (let done = 0; done < count; done++) this.#guardian.observe(name, ok);
  }

  async flags({ evaluations }, client) {
    const flags = await (this.#flags ??= this.#openFlags(String(client)));
    const results = evaluations.map(async ({ key, type, context }) => {
      const { method, fallback } = FLAG_TYPES[type];
      const { value, variant = null, reason, errorCode = null } = await flags[method](key, fallback, context);
      return { value, variant, reason, error: errorCode };
    });
    return Promise.all(results);
  }

  async direct_flags({ evaluations }) {
    await this.#guardian.refresh();
    const flags = this.#guardian.flags();
    return evaluations.map(({ key, type, context }) =>
      type === 'boolean' ? flags.isOn(key, context) : flags.value(key, context, FLAG_TYPES[type].fallback),
    );
  }

  async flags_status(_, client) {
    const flags = await (this.#flags ??= this.#openFlags(String(client)));
    return flags.providerStatus;
  }

  source() {
    return this.#guardian.status().source;
  }

  status() {
    const { connectionError = null, cacheError = null } = this.#guardian.status();
    return { connection_error: connectionError, cache_error: cacheError };
  }

  contract({ key }) {
    return this.#bindings.get(key).contract();
  }

  close() {
    return this.#guardian?.close();
  }

  async #respond(request, response, client) {
    const [path, query] = request.url.split('?');
    const [, status] = /^\/status\/(\d+)$/.exec(path) ?? [];
    const [, flag] = /^\/flag\/([^/]+)$/.exec(path) ?? [];
    if (path === '/cut') await new Promise((resolve) => response.write('x', resolve));
    if (path === '/cut' || path === '/throw') throw new Error('thrown');

    if (flag) {
      const parameters = new URLSearchParams(query);
      const evaluations = [
        { key: flag, type: 'boolean', context: { targetingKey: parameters.get('user') ?? undefined } },
      ];
      const isOn = parameters.has('direct', '1')
        ? (await this.direct_flags({ evaluations }))[0]
        : (await this.flags({ evaluations }, client))[0].value;
      response.statusCode = isOn ? 500 : 200;
    } else if (path === '/hang') {
      await this.#hang();
    } else {
      response.statusCode = Number(status ?? 404);
    }
    response.end();
  }

  async #openFlags(domain) {
    const { OpenFeature } = await import('@openfeature/server-sdk');
    const { GuardianProvider } = await import('guardian-config-sdk/openfeature');
    await OpenFeature.setProviderAndWait(domain, new GuardianProvider(this.#guardian));
    return OpenFeature.getClient(domain);
  }

  #hang() {
    return new Promise((resolve) => this.#hanging.push(resolve));
  }

  #check() {
    if (this.#sickness) throw new Error(this.#sickness);
    if ([...this.#bindings.values()].some((binding) => binding.get().note === 'sick')) throw new Error('sick');
  }
}

const applications = new Map();
createInterface({ input: process.stdin }).on('line', async (line) => {
  const { id, op, client, ...command } = parseJson(line);
  if (!applications.has(client)) applications.set(client, new Application());
  try {
    console.log(stringifyJson({ id, value: (await applications.get(client)[op](command, client)) ?? null }));
  } catch (error) {
    console.log(stringifyJson({ id, error: error.message }));
  }
});
