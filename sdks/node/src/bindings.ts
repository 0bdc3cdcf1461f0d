/** The configs that the application runs, with their values and callbacks. It changes all of them or none. */

import type { DefaultOption } from './guardian.js';
import { type Log, messageOf } from './log.js';
import { type Schema, validate } from './schema.js';
import { changedKeys, type Configs } from './state.js';
import { APPLICATION_MS, DeadlineError, within } from './time.js';

/** A bound key. All cells change in one synchronous step. */
export interface Cell {
  readonly key: string;
  readonly schema: Schema<unknown>;
  readonly ifMissing: DefaultOption | undefined;
  /** The document from which the value was made, or nothing while the default serves. */
  json: string | undefined;
  value: unknown;
}

export type Callback<T> = (next: T, context: { signal: AbortSignal }) => unknown;
/** Why configs were refused, by key. */
export type Reasons = Map<string, string>;

interface Subscription {
  readonly cell: Cell;
  readonly callback: Callback<unknown>;
  isHanging: boolean;
}

interface Trial {
  readonly configs: Configs;
  readonly values: Map<Cell, unknown>;
  readonly reasons: Reasons;
}

export class Bindings {
  /** Where the configs are from, in words. */
  origin = 'the fake';
  revision = 0;
  configs: Configs = new Map();
  /** Whether the application may have a part of a change. */
  isChanging = false;
  /** Counts the changes that the application has seen, including refused ones. */
  generation = 0;
  readonly cells = new Set<Cell>();
  /** The flag providers. They get the changed keys after each swap. */
  readonly observers = new Set<(keys: string[]) => void>();
  readonly #subscriptions = new Set<Subscription>();

  /** `onSwap` gets the configs from before each swap that has changed any. */
  constructor(
    private readonly log: Log,
    private readonly onSwap: (before: Configs, keys: string[]) => void,
  ) {}

  async read(schema: Schema<unknown>, json: string | undefined, ifMissing?: DefaultOption): Promise<unknown> {
    if (json === undefined && ifMissing) return ifMissing.default;
    if (json === undefined) throw new Error(`the config is missing in ${this.origin}`);
    return within(APPLICATION_MS, () => validate(schema, json));
  }

  add(cell: Cell): void {
    this.cells.add(cell);
    this.#logDefault(cell);
  }

  isBound(key: string): boolean {
    return [...this.cells].some((cell) => cell.key === key);
  }

  /** The keys whose version in these configs the application has as a value. */
  boundKeysIn(configs: Configs): string[] {
    return [...this.cells].filter(({ key, json }) => json === configs.get(key)?.json).map(({ key }) => key);
  }

  subscribe(cell: Cell, callback: Callback<unknown>): () => void {
    const subscription = { cell, callback, isHanging: false };
    this.#subscriptions.add(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  /** Runs the configs if all validators and callbacks accept them. Otherwise it returns at least one reason. */
  async attempt(configs: Configs, revision: number): Promise<Reasons> {
    const trial: Trial = { configs, values: new Map(), reasons: new Map() };
    const called = new Set<Subscription>();
    let deadline: number | undefined;
    // The application may bind and subscribe during any wait, so each iteration looks again.
    while (trial.reasons.size === 0) {
      if (this.#unparsed(trial).length > 0) {
        await this.#parse(trial);
        continue;
      }
      const next = [...this.#subscriptions].find((each) => trial.values.has(each.cell) && !called.has(each));
      if (!next) {
        this.#swap(trial, revision);
        return trial.reasons;
      }
      called.add(next);
      deadline ??= performance.now() + APPLICATION_MS;
      try {
        await this.#call(next, trial.values.get(next.cell), deadline - performance.now());
      } catch (error) {
        this.#refuse(trial, next.cell, error);
      }
    }
    await this.#giveCurrentValues([...called]);
    return trial.reasons;
  }

  /** Returns to earlier configs, whatever the callbacks say. A key that does not parse keeps its value. */
  async restore(configs: Configs, revision: number): Promise<Reasons> {
    const trial: Trial = { configs, values: new Map(), reasons: new Map() };
    while (this.#unparsed(trial).length > 0) await this.#parse(trial);
    this.#swap(trial, revision);
    await this.#giveCurrentValues([...this.#subscriptions].filter(({ cell }) => trial.values.has(cell)));
    return trial.reasons;
  }

  #unparsed({ configs, values, reasons }: Trial): Cell[] {
    return [...this.cells].filter(
      (cell) => cell.json !== configs.get(cell.key)?.json && !values.has(cell) && !reasons.has(cell.key),
    );
  }

  async #parse(trial: Trial): Promise<void> {
    const parsed = this.#unparsed(trial).map(async (cell) => {
      try {
        trial.values.set(cell, await this.read(cell.schema, trial.configs.get(cell.key)?.json, cell.ifMissing));
      } catch (error) {
        this.#refuse(trial, cell, error);
      }
    });
    await Promise.all(parsed);
  }

  #refuse(trial: Trial, { key }: Cell, error: unknown): void {
    trial.reasons.set(key, this.log.reason(`${key}: ${messageOf(error)}`));
  }

  #swap({ configs, values }: Trial, revision: number): void {
    const before = this.configs;
    const keys = changedKeys(before, configs);
    this.configs = configs;
    this.revision = revision;
    this.isChanging = false;
    for (const [cell, value] of values) {
      cell.json = configs.get(cell.key)?.json;
      cell.value = value;
    }
    for (const cell of values.keys()) this.#logDefault(cell);
    if (keys.length === 0) return;
    this.generation++;
    this.onSwap(before, keys);
    for (const observer of this.observers) observer(keys);
  }

  async #call(subscription: Subscription, value: unknown, limitMs: number): Promise<void> {
    if (subscription.isHanging) throw new Error('a callback has not returned from an earlier change');
    const { callback } = subscription;
    this.isChanging = true;
    this.generation++;
    let result: unknown;
    try {
      await within(limitMs, (signal) => (result = callback(value, { signal })));
    } catch (error) {
      if (!(error instanceof DeadlineError)) throw error;
      void this.#catchUp(subscription, result);
      throw new Error(`a callback did not return within ${APPLICATION_MS / 1000} s`, { cause: error });
    }
  }

  async #giveCurrentValues(subscriptions: Subscription[]): Promise<void> {
    for (const each of subscriptions.filter(({ isHanging }) => !isHanging)) {
      if (!this.#subscriptions.has(each)) continue;
      await this.#call(each, each.cell.value, APPLICATION_MS).catch((error: unknown) => this.#warn(each.cell, error));
    }
    this.isChanging = false;
  }

  /** Gives a callback that has overrun its time the current value, once it returns. */
  async #catchUp(subscription: Subscription, overdue: unknown): Promise<void> {
    const { cell, callback } = subscription;
    subscription.isHanging = true;
    await Promise.allSettled([overdue]);
    let given: string | undefined | null = null;
    while (given !== cell.json && this.#subscriptions.has(subscription)) {
      given = cell.json;
      try {
        await callback(cell.value, { signal: AbortSignal.timeout(APPLICATION_MS) });
      } catch (error) {
        this.#warn(cell, error);
      }
    }
    subscription.isHanging = false;
  }

  #logDefault({ key, json }: Cell): void {
    if (json === undefined) this.log.info(`${key}: uses the default, because the config is missing in ${this.origin}`);
  }

  #warn({ key }: Cell, error: unknown): void {
    this.log.warn(`${key}: a callback failed on the return to the earlier value: ${messageOf(error)}`);
  }
}
