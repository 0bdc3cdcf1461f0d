/** Pauses and deadlines. Only `keepAlive` keeps the process running. */

import { setTimeout as sleep } from 'node:timers/promises';

export const TIMER_MAX_MS = 2 ** 31 - 1;
/** The time for the application's validators, for its callbacks, and for its health function. */
export const APPLICATION_MS = patient(10_000);

export class DeadlineError extends Error {}

/**
 * Lets tests lengthen a time after which the client gives up, so that a stalled machine cannot fail them. It returns
 * `ms` itself outside tests. The variable is no setting for users.
 */
export function patient(ms: number): number {
  const factor = Number(process.env.GUARDIAN_TEST_PATIENCE);
  return factor > 1 ? Math.min(ms * factor, TIMER_MAX_MS) : ms;
}

/** Waits for the time, or until the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { ref: false, signal }).catch(() => undefined);
}

/** The pause after so many earlier failures in a row. */
export function backoffMs(failures: number): number {
  return Math.min(100 * 2 ** failures, 2000) * (0.5 + Math.random() / 2);
}

/** Runs a task. If it takes too long, this fails with a `DeadlineError`, and the task's signal aborts. */
export async function within<T>(ms: number, task: (signal: AbortSignal) => T | PromiseLike<T>): Promise<T> {
  const controller = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () => {
        const error = new DeadlineError(`timed out after ${Math.round(ms / 100) / 10} s`);
        reject(error);
        controller.abort(error);
      },
      Math.max(ms, 1),
    ).unref();
  });
  try {
    return await Promise.race([task(controller.signal), deadline]);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits for a promise whose outcome does not matter. */
export async function atMost(ms: number, promise: Promise<unknown> | undefined): Promise<void> {
  await within(ms, () => promise).catch(() => undefined);
}

/** Keeps the process from exiting while the application awaits the promise. */
export async function keepAlive<T>(promise: Promise<T>): Promise<T> {
  const timer = setTimeout(() => undefined, TIMER_MAX_MS);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
  }
}

/** A deadline that each sign of life moves. */
export class SilenceTimer {
  /** Fails with a `DeadlineError`, and never resolves. */
  readonly expiry: Promise<never>;
  #timer: NodeJS.Timeout | undefined;
  #verdict: NodeJS.Immediate | undefined;

  constructor(ms: number) {
    this.expiry = new Promise((_, reject) => {
      const expire = () => reject(new DeadlineError(`the node was silent for ${ms / 1000} s`));
      // If the application has blocked the event loop, timers run before the bytes that have arrived are read.
      this.#timer = setTimeout(() => (this.#verdict = setImmediate(expire)), ms).unref();
    });
  }

  restart(): void {
    clearImmediate(this.#verdict);
    this.#timer?.refresh();
  }

  stop(): void {
    clearImmediate(this.#verdict);
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
