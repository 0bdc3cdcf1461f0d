/** What the application has done with keys. The bindings themselves are elsewhere. */

import type { Reasons } from './bindings.js';
import type { Configs } from './state.js';

/** The names of missing flags can come from an application's callers, so they are remembered only up to here. */
const EVALUATED_KEYS_MAX = 10_000;
export const KEY_BYTES_MAX = 255;
const KEY_SEGMENT = /^[A-Za-z0-9]([\w.:@+~-]*[A-Za-z0-9])?$/;

export class KeyUsage {
  readonly #evaluated = new Set<string>();
  /** The keys that the application has asked for as values for the start, even in vain. */
  readonly #startKeys = new Set<string>();
  readonly #liveKeys = new Set<string>();
  /** The first document that was read as a value for the start, by key. */
  readonly #startDocuments = new Map<string, string | undefined>();
  readonly #failedBinds = new Map<string, { reason: string; isReported: boolean }>();

  noteEvaluation(key: string, exists: boolean): void {
    if (exists || this.#evaluated.size < EVALUATED_KEYS_MAX) this.#evaluated.add(key);
  }

  wasEvaluated(key: string): boolean {
    return this.#evaluated.has(key);
  }

  /** Returns whether this is news for a report. A node refuses a whole report for one invalid key. */
  noteStartKey(key: string): boolean {
    const isKey = key.length <= KEY_BYTES_MAX && key.split('/').every((segment) => KEY_SEGMENT.test(segment));
    if (!isKey || this.#startKeys.has(key)) return false;
    this.#startKeys.add(key);
    return true;
  }

  /** Returns whether the key is also read for the start, so that its binding is news for a report. */
  noteLiveKey(key: string): boolean {
    this.#liveKeys.add(key);
    return this.#startKeys.has(key);
  }

  keysOnlyForStart(): string[] {
    return [...this.#startKeys].filter((key) => !this.#liveKeys.has(key) && !this.#evaluated.has(key));
  }

  noteStartValue(key: string, json: string | undefined): void {
    if (!this.#startDocuments.has(key)) this.#startDocuments.set(key, json);
  }

  outdatedStartKeys(stable: Configs): string[] {
    return [...this.#startDocuments].filter(([key, json]) => stable.get(key)?.json !== json).map(([key]) => key);
  }

  /** Keeps the failure at least until `report` has ended. */
  async noteFailedBind(key: string, reason: string, report: () => Promise<void>): Promise<void> {
    const failure = { reason, isReported: false };
    this.#failedBinds.set(key, failure);
    await report();
    failure.isReported = true;
  }

  failedBinds(): Reasons {
    return new Map([...this.#failedBinds].map(([key, { reason }]) => [key, reason]));
  }

  /** Returns whether a bind of this key had failed. */
  forgetFailedBind(key: string): boolean {
    return this.#failedBinds.delete(key);
  }

  /** An application that still runs has handled these errors. */
  forgetReportedFailures(): void {
    for (const [key, { isReported }] of this.#failedBinds) if (isReported) this.#failedBinds.delete(key);
  }
}
