/** Counts the requests and jobs of the application. The server judges the counts. */

import { performance } from 'node:perf_hooks';
import type { Signals } from './signals.js';

/** The inclusive upper bounds of the histogram's buckets, which the protocol fixes. */
// prettier-ignore
const BOUNDS_MS = [
  5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000, 1500, 2000, 3000, 5000, 7000, 10_000, 15_000, 20_000,
  30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000, Infinity,
];

export type Outcome = 'good' | 'failed' | 'clientError' | 'throttled';

export interface OpenWork {
  readonly beganAt: number;
  /** The threshold of a request that the signal `http_slow` has not counted yet. */
  slowMs: number | undefined;
  /** Its place among the open work. */
  index: number;
}

export interface WorkCounters {
  started: number;
  finished: number;
  failed: number;
  client_errors: number;
  throttled: number;
  oldest_open_ms: number;
  durations: number[];
}

export class WorkMeter {
  /** Whether the application has a middleware or has run a job. Only then does a count of zero mean no work. */
  isUsed = false;
  readonly counts = { started: 0, finished: 0, failed: 0, client_errors: 0, throttled: 0 };
  readonly #durations = BOUNDS_MS.map(() => 0);
  /** In no order. A set would have to hash each request. */
  readonly #open: OpenWork[] = [];

  constructor(private readonly signals: Signals) {}

  begin(slowMs?: number): OpenWork {
    const work = { beganAt: performance.now(), slowMs, index: this.#open.length };
    this.counts.started++;
    this.#open.push(work);
    return work;
  }

  /** Returns the bucket of its duration, if that counts. */
  finish(work: OpenWork, outcome: Outcome): number | undefined {
    const ms = performance.now() - work.beganAt;
    this.#remove(work);
    if (work.slowMs !== undefined) this.signals.observe('http_slow', ms <= work.slowMs);

    this.counts.finished++;
    if (outcome === 'failed') this.counts.failed++;
    if (outcome === 'clientError') this.counts.client_errors++;
    if (outcome === 'throttled') this.counts.throttled++;
    if (outcome !== 'good') return undefined;
    const bucket = BOUNDS_MS.findIndex((bound) => ms <= bound);
    this.#durations[bucket] = (this.#durations[bucket] ?? 0) + 1;
    return bucket;
  }

  /** Counts the failure of a response that was counted as finished when it started. */
  cutOff(): void {
    this.counts.failed++;
  }

  /** Ends a request whose caller left before the response started, or that has switched protocols. */
  abandon(work: OpenWork): void {
    this.#remove(work);
    this.#countIfSlow(work, performance.now());
  }

  /** How much of the open work had begun by this time. */
  openSince(time: number): number {
    return this.#open.filter(({ beganAt }) => beganAt <= time).length;
  }

  /** Also counts the open requests that have become slow, so call it before reading the signals. */
  read(): WorkCounters | undefined {
    if (!this.isUsed) return undefined;
    const now = performance.now();
    for (const work of this.#open) this.#countIfSlow(work, now);

    const oldestAt = this.#open.reduce((time, { beganAt }) => Math.min(time, beganAt), now);
    return {
      ...this.counts,
      oldest_open_ms: Math.ceil(now - oldestAt),
      durations: [...this.#durations],
    };
  }

  #remove(work: OpenWork): void {
    const last = this.#open.pop();
    if (!last || last === work) return;
    last.index = work.index;
    this.#open[work.index] = last;
  }

  #countIfSlow(work: OpenWork, now: number): void {
    if (work.slowMs === undefined || now - work.beganAt <= work.slowMs) return;
    work.slowMs = undefined;
    this.signals.observe('http_slow', false);
  }
}
