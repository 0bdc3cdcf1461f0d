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
  type CachedState,
  changedKeys,
  type Config,
  type Configs,
  EMPTY_STATE,
  FLAG_SCHEMA,
  type State,
  StateBuilder,
} from './state.js';
import { SerialTask } from './task.js';

const FILE_NAME = /^node-[\da-f]+\.json$/;
const WRITE_ATTEMPTS_MAX = 3;
/** The file is written in pieces of about this length, so that it is never in memory as a whole. */
const PIECE_LENGTH = 256 * 1024;
const WITHHELD = 'the cache has no configs with secret values, unless the option cacheSecrets is set';

export class Cache {
  /** The path and the cause of a failed write, until one succeeds. */
  lastError: string | undefined;
  readonly #owner: object;
  readonly #task: SerialTask;
  /** The file that this client wrote last. It is not read again while it has this stamp. */
  #written: { readonly stamp: string | undefined; readonly bound: Configs } | undefined;
  #state: CachedState | undefined;
  /** The result of the one search for the file of an earlier list of servers. */
  #predecessor: Promise<string | undefined> | undefined;
  #boundKeys: readonly string[] = [];

  constructor(
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    const { servers, project, environment, labels, keys, prefixes } = settings;
    const selection = { keys: keys.toSorted(), prefixes: prefixes.toSorted() };
    this.#owner = { servers: servers.toSorted(), project, environment, service: labels.service ?? '', ...selection };
    this.#task = new SerialTask('guardian-cache', log, () => this.#write());
  }

  /** Fails with the reason why there is no usable cache. */
  async load(): Promise<State & CachedState> {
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

  /** Writes in the background, if anything differs from the last time, or if that write has failed. */
  save(state: CachedState, boundKeys: readonly string[]): void {
    this.#warnOfSecrets(state.stable, boundKeys);
    const last = this.#state;
    const hasSameConfigs =
      last && changedKeys(last.stable, state.stable).length === 0 && isDeepStrictEqual(last.errors, state.errors);
    if (!this.lastError && hasSameConfigs && isDeepStrictEqual(this.#boundKeys, boundKeys)) return;
    this.#boundKeys = boundKeys;
    this.#state = state;
    void this.#task.request();
  }

  /** Waits for the writes under way, and repeats one that has failed. A kill may be the last change for long. */
  async flush(): Promise<void> {
    await this.#task.done();
    if (this.lastError) await this.#task.request();
  }

  #warnOfSecrets(configs: Configs, boundKeys: readonly string[]): void {
    if (this.settings.cacheSecrets) return;
    for (const key of boundKeys.filter((each) => configs.get(each)?.secrets.length)) {
      this.log.warnOnce(`secrets of ${key}`, `${key}: the application cannot start during an outage: ${WITHHELD}`);
    }
  }

  async #write(): Promise<void> {
    let path = '';
    try {
      path = this.#path();
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await this.#replace(path);
      // The predecessor's text is as large as the state.
      this.#predecessor = Promise.resolve(undefined);
      this.lastError = undefined;
      this.log.resolve('cache');
    } catch (error) {
      this.lastError = this.log.reason(`cannot write the cache${path && ` ${path}`}: ${messageOf(error)}`);
      this.log.warnOnce('cache', this.lastError);
    }
  }

  async #replace(path: string): Promise<void> {
    const temporary = `${path}.${randomUUID()}.tmp`;
    try {
      for (let attempt = 1; ; attempt++) {
        const before = await stampOf(path);
        const { bound, texts } = this.#content(await this.#readBound());
        await writeFile(temporary, inPieces(texts), { mode: 0o600, flag: 'wx', flush: true });
        const stamp = await stampOf(temporary);
        // Another process may have saved newer bound versions meanwhile.
        if (attempt === WRITE_ATTEMPTS_MAX || before === (await stampOf(path))) {
          await rename(temporary, path);
          this.#written = { stamp, bound };
          return;
        }
        await rm(temporary);
      }
    } catch (error) {
      await rm(temporary).catch(() => undefined);
      throw error;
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
    const path = this.#path();
    const written = this.#written;
    if (written?.stamp && written.stamp === (await stampOf(path))) return written.bound;

    const text = await this.#read(path).catch(() => '');
    const end = text.indexOf('\n,');
    const file = end < 0 ? parseFile(text, 'put') : parseFile(`${text.slice(0, end)}}`, 'bound');
    if (!file || !this.#fits(file.owner)) return new Map();
    return new Map([...file.state.stable].filter(([, config]) => allowsFallback(config)));
  }

  /** The documents are JSON already. Parsing all of them for each change would block the event loop. */
  #content(earlierBound: Configs): { bound: Configs; texts: string[] } {
    const bound = new Map<string, Config>();
    const put = [];
    const state = this.#state ?? { ...EMPTY_STATE, flagsRevision: 0 };
    // An unreadable config must not look deleted, or a default would hide it.
    const errors = [...state.errors]
      .filter(([key]) => !state.stable.has(key))
      .map(([key, detail]) => ({ key, detail }));
    for (const [key, config] of state.stable) {
      const lastBound = this.#boundKeys.includes(key) ? config : earlierBound.get(key);
      if (lastBound && allowsFallback(config)) bound.set(key, lastBound);

      const { json, secrets, isFlag } = config;
      if (secrets.length > 0 && !this.settings.cacheSecrets) errors.push({ key, detail: WITHHELD });
      else put.push({ fields: { key, secrets, schema: isFlag ? FLAG_SCHEMA : null }, json });
    }

    const { revision, flagsRevision } = state;
    const head = openField({ owner: this.#owner, revision, flags_revision: flagsRevision, errors }, 'bound');
    const boundEntries = [...bound].map(([key, { json }]) => ({ fields: { key }, json }));
    return { bound, texts: [head, ...arrayOf(boundEntries), '\n,"put":', ...arrayOf(put), '}'] };
  }

  #path(): string {
    const hash = createHash('sha256').update(JSON.stringify(this.#owner)).digest('hex');
    return join(cacheFolderOf(this.settings), `node-${hash.slice(0, 32)}.json`);
  }
}

/** Throws if the user has no home folder. */
export function cacheFolderOf({ cacheDir }: Settings): string {
  return cacheDir ?? join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'guardian-sdk');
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

/** The JSON of an object, up to the value of one more field. */
function openField(fields: object, name: string): string {
  return `${JSON.stringify(fields).slice(0, -1)},"${name}":`;
}

function arrayOf(entries: { fields: object; json: string }[]): string[] {
  const texts = entries.flatMap(({ fields, json }, at) => [at > 0 ? ',' : '', openField(fields, 'content'), json, '}']);
  return ['[', ...texts, ']'];
}

/** Joins short texts, because each piece costs a system call. A long one is not copied. */
function* inPieces(texts: string[]): Generator<string> {
  let piece = '';
  for (const text of texts) {
    if (piece.length + text.length > PIECE_LENGTH) {
      yield piece;
      piece = '';
    }
    piece += text;
  }
  yield piece;
}

/** A text that changes when the file is replaced. */
async function stampOf(path: string): Promise<string | undefined> {
  const file = await stat(path).catch(() => undefined);
  return file && `${file.ino}:${file.mtimeMs}:${file.size}`;
}

function parseFile(text: string, field: 'put' | 'bound'): { owner: unknown; state: State & CachedState } | undefined {
  try {
    const file = parseJson(text);
    if (!isObject(file) || !file.owner || !file[field]) return undefined;
    const builder = new StateBuilder(EMPTY_STATE, true);
    builder.add({ put: file[field], errors: file.errors });
    const flagsRevision = typeof file.flags_revision === 'number' ? file.flags_revision : 0;
    return { owner: file.owner, state: { ...builder.build(file.revision), flagsRevision } };
  } catch {
    return undefined;
  }
}
