/** Reads the file of `guardian export` as a state, for development without a server. No error quotes its content. */

import { readFile } from 'node:fs/promises';
import { isObject, parseJson, stringifyJson } from './json.js';
import { codeOf, GuardianError } from './log.js';
import { isSelected, type Selection } from './settings.js';
import { type Config, EMPTY_STATE, FLAG_SCHEMA, type State } from './state.js';

const FORMAT = 1;
const CIPHERTEXT_PREFIX = 'guardian:secret:v1:';

export class OfflineFile {
  /** The variable and the path, for messages. */
  readonly name: string;
  readonly #keys = new Set<string>();
  readonly #stable = new Map<string, Config>();
  readonly #errors = new Map<string, string>();
  #lineNumber = 0;

  constructor(
    private readonly path: string,
    private readonly selection: Selection,
  ) {
    this.name = `GUARDIAN_OFFLINE_FILE ${path}`;
  }

  async read(): Promise<State> {
    const text = await readFile(this.path, 'utf8').catch((error: unknown) => {
      const cause = codeOf(error) === 'ENOENT' ? 'the file is missing' : String(codeOf(error));
      throw new GuardianError(`cannot read ${this.name}: ${cause}`);
    });

    let revision: number | undefined;
    let hasEnd = false;
    for (const line of this.#lines(text)) {
      if (revision === undefined) revision = this.#revisionOf(line.export);
      else if ('export' in line) throw this.#damaged('there is a second header');
      else if ('config' in line) this.#add(line.config);
      else if ('end' in line) hasEnd = true;
    }
    if (revision === undefined) throw this.#damaged('expected the header of an export');
    if (!hasEnd) throw new GuardianError(`${this.name} is incomplete: it has no end line`);
    return { ...EMPTY_STATE, revision, stable: this.#stable, errors: this.#errors };
  }

  *#lines(text: string): Generator<Record<string, unknown>> {
    // `trim` also removes a byte order mark.
    for (const line of text.split('\n').map((each) => each.trim())) {
      this.#lineNumber++;
      if (line) yield this.#parse(line);
    }
  }

  #parse(line: string): Record<string, unknown> {
    try {
      const value = parseJson(line);
      if (isObject(value) && !Array.isArray(value)) return value;
    } catch {
      // The parser's message quotes the line.
    }
    throw this.#damaged('expected a JSON object');
  }

  #revisionOf(header: unknown): number {
    if (!isObject(header)) throw this.#damaged('expected the header of an export');
    if (header.format !== FORMAT) throw this.#damaged('the format is unknown');
    if (typeof header.environment !== 'string' || header.own === true) {
      throw new GuardianError(`${this.name} needs the export of one environment, without --all or --own`);
    }
    const { revision = 0 } = header;
    if (typeof revision !== 'number') throw this.#damaged('the revision is no number');
    return revision;
  }

  #add(config: unknown): void {
    if (!isObject(config) || typeof config.key !== 'string' || config.content === undefined) {
      throw this.#damaged('a config needs a key and content');
    }
    const { key, content, schema } = config;
    const secrets = config.secrets ?? [];
    const arePointers = Array.isArray(secrets) && secrets.every((pointer) => typeof pointer === 'string');
    if (!arePointers) throw this.#damaged('the secrets are no array of JSON Pointers');
    if (this.#keys.has(key)) throw this.#damaged('an earlier line has the same key');
    this.#keys.add(key);
    if (!isSelected(this.selection, key)) return;

    if (secrets.some((pointer) => hasCiphertext(content, pointer))) {
      this.#errors.set(key, `${this.name} has ciphertext for this config; export it with --reveal`);
    } else {
      const isFlag = isObject(schema) && schema.name === FLAG_SCHEMA.name;
      this.#stable.set(key, { json: stringifyJson(content), secrets, isFlag });
    }
  }

  #damaged(cause: string): GuardianError {
    return new GuardianError(`${this.name} is damaged in line ${this.#lineNumber}: ${cause}`);
  }
}

function hasCiphertext(document: unknown, pointer: string): boolean {
  let value = document;
  for (const step of pointer.split('/').slice(1)) {
    value = isObject(value) ? value[step.replaceAll('~1', '/').replaceAll('~0', '~')] : undefined;
  }
  return typeof value === 'string' && value.startsWith(CIPHERTEXT_PREFIX);
}
