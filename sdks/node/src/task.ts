/** Background work that survives its own errors. An unhandled rejection would end the application's process. */

import type { Log } from './log.js';

const RETRY_MS = 1000;
const RETRY_MAX_MS = 60_000;

/** Runs a task, one run at a time. All requests that arrive during a run share the next one. */
export class SerialTask {
  #last: Promise<void> = Promise.resolve();
  #isQueued = false;
  #failures = 0;
  #retry: NodeJS.Timeout | undefined;

  constructor(
    private readonly name: string,
    private readonly log: Log,
    private readonly task: () => Promise<void>,
  ) {}

  /** Resolves after a run that began after this call. It never fails: a failed run is repeated after a pause. */
  request(): Promise<void> {
    if (!this.#isQueued) {
      this.#isQueued = true;
      this.#last = this.#last.then(() => this.#run());
    }
    return this.#last;
  }

  /** Resolves after the runs that were requested so far. */
  done(): Promise<void> {
    return this.#last;
  }

  async #run(): Promise<void> {
    this.#isQueued = false;
    clearTimeout(this.#retry);
    try {
      await this.task();
      this.#failures = 0;
      this.log.resolve(this.name);
    } catch (error) {
      this.log.noteFault(this.name, error);
      const pauseMs = Math.min(RETRY_MS * 2 ** this.#failures++, RETRY_MAX_MS);
      this.#retry = setTimeout(() => void this.request(), pauseMs).unref();
    }
  }
}
