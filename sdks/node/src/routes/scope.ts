/** Ties the evaluations of flags to the request or job that makes them. */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { ChangeHistory } from './history.js';
import { variantName } from './names.js';
import type { Variants } from './table.js';

const FLAGS_MAX = 4;

export class VariantScope {
  readonly #storage = new AsyncLocalStorage<Variants>();
  /** Until then, an evaluation need not look for its call. */
  #wasOpened = false;

  constructor(
    private readonly history: ChangeHistory,
    private readonly evaluatesFlags: () => boolean,
  ) {}

  /** The record for a call that begins now, or nothing while no flag is watched. */
  open(now: number): Variants | undefined {
    if (!this.history.watchesAny(now) || !this.evaluatesFlags()) return undefined;
    this.#wasOpened = true;
    return new Map();
  }

  run<T>(variants: Variants | undefined, action: () => T): T {
    return variants ? this.#storage.run(variants, action) : action();
  }

  /** As `run`, for a handler that the caller of this function will call. */
  enter(variants: Variants | undefined): void {
    if (variants) this.#storage.enterWith(variants);
  }

  noteEvaluation(flag: string, variant: string): void {
    if (!this.#wasOpened || !this.history.mayWatch(flag)) return;
    const variants = this.#storage.getStore();
    if (!variants || variants.size >= FLAGS_MAX || variants.has(flag)) return;
    if (this.history.watches(flag, performance.now())) variants.set(flag, variantName(variant));
  }
}
