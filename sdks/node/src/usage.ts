/** What the application has done with keys, apart from binding them. */

import type { Reasons } from './bindings.js';
import type { Configs } from './state.js';

/** The names of missing flags can come from an application's callers, so they are remembered only up to here. */
const EVALUATED_KEYS_MAX = 10_000;

export class KeyUsage {
  readonly #evaluated = new Set<string>();
  /** The first document that was read as a value for the start, by key. */
  readonly #startDocuments = new Map<string, string | undefined>();
  readonly #failedBinds = new Map<string, { reason: string; isReported: boolean }>();

  noteEvaluation(key: string, exists: boolean): void {
    if (exists || this.#evaluated.size < EVALUATED_KEYS_MAX) this.#evaluated.add(key);
  }

  wasEvaluated(key: string): boolean {
    return this.#evaluated.has(key);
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
