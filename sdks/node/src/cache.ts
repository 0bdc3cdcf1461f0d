/** The file with the stable configs that were accepted last, for a start during an outage. It holds one full state. */

import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isObject, parseJson } from './json.js';
import { codeOf, type Log, messageOf } from './log.js';
import type { Settings } from './settings.js';
import { changedKeys, type Configs, EMPTY_STATE, FLAG_SCHEMA, type State, StateBuilder } from './state.js';
import { SerialTask } from './time.js';

const WITHHELD = 'the cache has no configs with secret values, unless the option cacheSecrets is set';

export class Cache {
  readonly #owner: object;
  readonly #task = new SerialTask(() => this.#write());
  #configs: Configs | undefined;
  #revision = 0;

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
    const text = await readFile(path, 'utf8').catch((error: unknown) => {
      throw new Error(`there is no cache at ${path} (${String(codeOf(error))})`);
    });
    const file = parseFile(text);
    if (!file) throw new Error(`the cache ${path} is damaged`);
    if (!isDeepStrictEqual(file.owner, this.#owner))
      throw new Error(`the cache ${path} belongs to another environment`);
    return file.state;
  }

  /** Writes in the background, if the configs differ from the last ones. */
  save(configs: Configs, revision: number): void {
    if (this.#configs && changedKeys(this.#configs, configs).length === 0) return;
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
      await writeFile(temporary, this.#text(), { mode: 0o600, flag: 'wx', flush: true });
      await rename(temporary, path);
    } catch (error) {
      this.log.warnOnce('cache', `cannot write the cache: ${messageOf(error)}`);
      if (temporary) await rm(temporary).catch(() => undefined);
    }
  }

  /** The documents are JSON already. Parsing all of them for each change would block the event loop. */
  #text(): string {
    const put = [];
    const errors = [];
    for (const [key, { json, secrets, isFlag }] of this.#configs ?? []) {
      if (secrets.length > 0 && !this.settings.cacheSecrets) errors.push({ key, detail: WITHHELD });
      else put.push(withMember({ key, secrets, schema: isFlag ? FLAG_SCHEMA : null }, 'content', json));
    }
    return withMember({ owner: this.#owner, revision: this.#revision, errors }, 'put', `[${put.join()}]`);
  }

  /** Throws if the user has no home folder. */
  #path(): string {
    const folder =
      this.settings.cacheDir ?? join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'guardian-sdk');
    const hash = createHash('sha256').update(JSON.stringify(this.#owner)).digest('hex');
    return join(folder, `node-${hash.slice(0, 32)}.json`);
  }
}

function withMember(members: object, name: string, json: string): string {
  return `${JSON.stringify(members).slice(0, -1)},"${name}":${json}}`;
}

function parseFile(text: string): { owner: unknown; state: State } | undefined {
  try {
    const file = parseJson(text);
    if (!isObject(file) || !file.owner || !file.put) return undefined;
    const builder = new StateBuilder(EMPTY_STATE, true);
    builder.add({ put: file.put, errors: file.errors });
    return { owner: file.owner, state: builder.build(file.revision) };
  } catch {
    return undefined;
  }
}
