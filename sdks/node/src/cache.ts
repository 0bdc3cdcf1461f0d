/**
 * The file with the stable configs that were accepted last, for a start during an outage. It holds one full state. A
 * process accepts any config that it has not bound yet, so the file also keeps the version of each key that was bound
 * last, by any of the processes that share it.
 */

import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isObject, parseJson } from './json.js';
import { codeOf, type Log, messageOf } from './log.js';
import type { Settings } from './settings.js';
import {
  allowsFallback,
  changedKeys,
  type Config,
  type Configs,
  EMPTY_STATE,
  FLAG_SCHEMA,
  type State,
  StateBuilder,
} from './state.js';
import { SerialTask } from './time.js';

const FILE_NAME = /^node-[\da-f]+\.json$/;
const WRITE_ATTEMPTS_MAX = 3;
const WITHHELD = 'the cache has no configs with secret values, unless the option cacheSecrets is set';

export class Cache {
  readonly #owner: object;
  readonly #task = new SerialTask(() => this.#write());
  #configs: Configs | undefined;
  /** The result of the one search for the file of an earlier list of servers. */
  #predecessor: Promise<string | undefined> | undefined;
  #revision = 0;
  #boundKeys: readonly string[] = [];

  constructor(
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    const { servers, project, environment, labels, keys, prefixes } = settings;
    const selection = { keys: keys.toSorted(), prefixes: prefixes.toSorted() };
    this.#owner = { servers: servers.toSorted(), project, environment, service: labels.service ?? '', ...selection };
  }

  /** Fails with the reason why there is no usable cache. */
  async load(): Promise<State> {
    const path = this.#path();
    const text = await this.#read(path).catch((error: unknown) => {
      throw new Error(`there is no cache at ${path} (${String(codeOf(error))})`);
    });
    const file = parseFile(text, 'put');
    if (!file) throw new Error(`the cache ${path} is damaged`);
    if (!this.#fits(file.owner)) throw new Error(`the cache ${path} belongs to another environment`);
    return file.state;
  }

  async lastBound(key: string): Promise<Config | undefined> {
    return (await this.#readBound()).get(key);
  }

  /** Writes in the background, if anything differs from the last time. */
  save(configs: Configs, revision: number, boundKeys: readonly string[]): void {
    const hasSameConfigs = this.#configs && changedKeys(this.#configs, configs).length === 0;
    if (hasSameConfigs && isDeepStrictEqual(this.#boundKeys, boundKeys)) return;
    this.#boundKeys = boundKeys;
    this.#configs = configs;
    this.#revision = revision;
    void this.#task.request();
  }

  saved(): Promise<void> {
    return this.#task.done();
  }

  async #write(): Promise<void> {
    let temporary: string | undefined;
    try {
      const path = this.#path();
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      temporary = `${path}.${randomUUID()}.tmp`;
      for (let attempt = 1; ; attempt++) {
        const before = await stampOf(path);
        await writeFile(temporary, this.#text(await this.#readBound()), { mode: 0o600, flag: 'wx', flush: true });
        // Another process may have saved newer bound versions meanwhile.
        if (attempt === WRITE_ATTEMPTS_MAX || before === (await stampOf(path))) break;
        await rm(temporary);
      }
      await rename(temporary, path);
    } catch (error) {
      this.log.warnOnce('cache', `cannot write the cache: ${messageOf(error)}`);
      if (temporary) await rm(temporary).catch(() => undefined);
    }
  }

  /** The text of this client's file, or of its predecessor as long as that file does not exist. */
  async #read(path: string): Promise<string> {
    try {
      return await readFile(path, 'utf8');
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
      const text = await (this.#predecessor ??= this.#findPredecessor(dirname(path)));
      if (text === undefined) throw error;
      return text;
    }
  }

  async #findPredecessor(folder: string): Promise<string | undefined> {
    for (const path of await newestFirst(folder)) {
      const text = await readFile(path, 'utf8').catch(() => '');
      if (this.#fits(parseFile(text, 'put')?.owner)) return text;
    }
    return undefined;
  }

  /** Whether the owner of a file differs at most in its servers, of which it shares one with this client. */
  #fits(owner: unknown): boolean {
    if (!isObject(owner) || !Array.isArray(owner.servers)) return false;
    const { servers } = owner;
    const sharesServer = this.settings.servers.some((server) => servers.includes(server));
    return sharesServer && isDeepStrictEqual(owner, { ...this.#owner, servers });
  }

  /** Parses only the first line, which ends before the state. In an older file of one line, all configs count. */
  async #readBound(): Promise<Configs> {
    const text = await this.#read(this.#path()).catch(() => '');
    const end = text.indexOf('\n,');
    const file = end < 0 ? parseFile(text, 'put') : parseFile(`${text.slice(0, end)}}`, 'bound');
    if (!file || !this.#fits(file.owner)) return new Map();
    return new Map([...file.state.stable].filter(([, config]) => allowsFallback(config)));
  }

  /** The documents are JSON already. Parsing all of them for each change would block the event loop. */
  #text(earlierBound: Configs): string {
    const bound = [];
    const put = [];
    const errors = [];
    for (const [key, config] of this.#configs ?? []) {
      const lastBound = this.#boundKeys.includes(key) ? config : earlierBound.get(key);
      if (lastBound && allowsFallback(config)) bound.push(withField({ key }, 'content', lastBound.json));

      const { json, secrets, isFlag } = config;
      if (secrets.length > 0 && !this.settings.cacheSecrets) errors.push({ key, detail: WITHHELD });
      else put.push(withField({ key, secrets, schema: isFlag ? FLAG_SCHEMA : null }, 'content', json));
    }
    const head = withField({ owner: this.#owner, revision: this.#revision, errors }, 'bound', `[${bound.join()}]`);
    return `${head.slice(0, -1)}\n,"put":[${put.join()}]}`;
  }

  /** Throws if the user has no home folder. */
  #path(): string {
    const folder =
      this.settings.cacheDir ?? join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'guardian-sdk');
    const hash = createHash('sha256').update(JSON.stringify(this.#owner)).digest('hex');
    return join(folder, `node-${hash.slice(0, 32)}.json`);
  }
}

/** The paths of the cache files in a folder. */
async function newestFirst(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => []);
  const files = [];
  for (const name of names.filter((each) => FILE_NAME.test(each))) {
    const path = join(folder, name);
    const file = await stat(path).catch(() => undefined);
    if (file?.isFile()) files.push({ path, writtenAt: file.mtimeMs });
  }
  return files.sort((a, b) => b.writtenAt - a.writtenAt).map(({ path }) => path);
}

function withField(fields: object, name: string, json: string): string {
  return `${JSON.stringify(fields).slice(0, -1)},"${name}":${json}}`;
}

/** A text that changes when the file is replaced. */
async function stampOf(path: string): Promise<string | undefined> {
  const file = await stat(path).catch(() => undefined);
  return file && `${file.ino}:${file.mtimeMs}`;
}

function parseFile(text: string, field: 'put' | 'bound'): { owner: unknown; state: State } | undefined {
  try {
    const file = parseJson(text);
    if (!isObject(file) || !file.owner || !file[field]) return undefined;
    const builder = new StateBuilder(EMPTY_STATE, true);
    builder.add({ put: file[field], errors: file.errors });
    return { owner: file.owner, state: builder.build(file.revision) };
  } catch {
    return undefined;
  }
}
