/** What the server wants an instance to run, and how the events of the state stream add up to it. */

import { isObject, stringifyJson } from './json.js';

export interface Config {
  /** As text, so that each validator gets its own copy. */
  readonly json: string;
  /** The JSON Pointers of its secret values. */
  readonly secrets: readonly string[];
  readonly isFlag: boolean;
}

export type Configs = ReadonlyMap<string, Config>;
/** The new configs by key, with `undefined` for a deletion. */
export type Changes = ReadonlyMap<string, Config | undefined>;

export interface Candidate {
  readonly changes: Changes;
  readonly error?: string;
}

export interface State {
  readonly revision: number;
  readonly stable: Configs;
  /** Why the server cannot send a config, by key. */
  readonly errors: ReadonlyMap<string, string>;
  readonly candidates: ReadonlyMap<number, Candidate>;
}

export interface CachedState extends Omit<State, 'candidates'> {
  /** It is above `revision` if flags were taken during a refusal. */
  readonly flagsRevision: number;
}

export const EMPTY_STATE: State = { revision: 0, stable: new Map(), errors: new Map(), candidates: new Map() };
export const FLAG_SCHEMA = { name: 'guardian.flag', version: 0 };

export function overlay(base: Configs, layers: readonly Changes[]): Configs {
  if (layers.length === 0) return base;
  const configs = new Map(base);
  for (const [key, config] of layers.flatMap((layer) => [...layer])) {
    if (config) configs.set(key, config);
    else configs.delete(key);
  }
  return configs;
}

export function changedKeys(before: Changes, after: Changes): string[] {
  if (before === after) return [];
  const changed = [...after.keys()].filter((key) => !before.has(key) || !isSame(before.get(key), after.get(key)));
  return changed.concat([...before.keys()].filter((key) => !after.has(key)));
}

export function includes(configs: Configs, changes: Changes): boolean {
  return [...changes].every(([key, config]) => isSame(configs.get(key), config));
}

/** The keys that are flags before or after a change. */
export function flagsAmong(keys: Iterable<string>, before: Configs, after: Changes): string[] {
  return [...keys].filter((key) => (after.get(key) ?? before.get(key))?.isFlag);
}

/** Whether an earlier version may stand in for this one. No deleted key, killed flag or old password may return. */
export function allowsFallback(config: Config | undefined): boolean {
  return config !== undefined && !config.isFlag && config.secrets.length === 0;
}

function isSame(a?: Config, b?: Config): boolean {
  return a === b || (a?.json === b?.json && a?.isFlag === b?.isFlag && a?.secrets.join() === b?.secrets.join());
}

/** Collects the parts of one state. It throws on a malformed part. */
export class StateBuilder {
  /** Whether another node may have a config that this one cannot send. */
  prefersOtherNode = false;
  readonly #stable: Map<string, Config>;
  readonly #errors: Map<string, string>;
  readonly #candidates = new Map<number, { changes: Map<string, Config | undefined>; error?: string }>();

  constructor(
    private readonly previous: State,
    isFull: boolean,
  ) {
    this.#stable = new Map(isFull ? [] : previous.stable);
    this.#errors = new Map(isFull ? [] : previous.errors);
  }

  add(part: Record<string, unknown>): void {
    for (const [key, config] of changesOf(part)) {
      this.#errors.delete(key);
      // A full state repeats unchanged configs, which keep their memory and their prepared flags.
      const last = this.previous.stable.get(key);
      if (config) this.#stable.set(key, last && isSame(last, config) ? last : config);
      else this.#stable.delete(key);
    }
    for (const [key, detail] of this.#errorsOf(part)) {
      const last = this.previous.stable.get(key);
      if (last) this.#stable.set(key, last);
      this.#errors.set(key, detail);
    }
    for (const item of objects(part.candidates)) {
      const id = integer(item.id);
      const candidate = this.#candidates.get(id) ?? { changes: new Map<string, Config | undefined>() };
      for (const [key, config] of changesOf(item)) candidate.changes.set(key, config);
      for (const [key, detail] of this.#errorsOf(item)) candidate.error ??= `${key}: ${detail}`;
      this.#candidates.set(id, candidate);
    }
  }

  build(revision: unknown): State {
    return { revision: integer(revision), stable: this.#stable, errors: this.#errors, candidates: this.#candidates };
  }

  #errorsOf(part: Record<string, unknown>): Map<string, string> {
    const errors = objects(part.errors);
    this.prefersOtherNode ||= errors.some((error) => error.retry === 'next-node');
    return new Map(errors.map((error) => [text(error.key), text(error.detail)]));
  }
}

function changesOf(part: Record<string, unknown>): Changes {
  const changes = new Map<string, Config | undefined>();
  for (const { key, content, secrets, schema } of objects(part.put)) {
    if (content === undefined) malformed('a document');
    const isFlag = isObject(schema) && schema.name === FLAG_SCHEMA.name && schema.version === FLAG_SCHEMA.version;
    changes.set(text(key), { json: stringifyJson(content), secrets: list(secrets).map(text), isFlag });
  }
  for (const { key } of objects(part.delete)) changes.set(text(key), undefined);
  return changes;
}

export function integer(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) ? value : malformed('an integer');
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : malformed('a string');
}

function list(value: unknown): unknown[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value : malformed('an array');
}

function objects(value: unknown): Record<string, unknown>[] {
  return list(value).map((item) => (isObject(item) ? item : malformed('an object')));
}

function malformed(expected: string): never {
  throw new Error(`the state is malformed: expected ${expected}`);
}
