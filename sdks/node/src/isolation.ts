/** Rejects a candidate that has broken the application and cut it off from Guardian, so that no abort arrives. */

import type { Instance } from './instance.js';

const CHECK_INTERVAL_MS = 1000;
const SILENCE_MS = 60_000;
const STUCK_MS = 10_000;
const WORK_MIN = 5;
const BAD_MIN = 5;
/** By so much, the share of bad work must exceed twice the earlier share of failures. */
const SHARE_MARGIN = 0.05;

interface Sample {
  readonly at: number;
  readonly finished: number;
  readonly failed: number;
}

export class IsolationGuard {
  /** Those since the last contact, the oldest first. */
  #samples: Sample[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(private readonly instance: Instance) {}

  /** A node has sent an event, or has answered a report. */
  noteContact(): void {
    this.#samples = [];
  }

  /** It checks only while a candidate runs. */
  noteCandidates(): void {
    if (this.instance.running.size > 0 && !this.#isClosed) {
      this.#timer ??= setInterval(() => this.check(performance.now()), CHECK_INTERVAL_MS).unref();
      return;
    }
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#samples = [];
  }

  check(now: number): void {
    const { work, running, routes } = this.instance;
    const samples = this.#samples;
    // The silence counts only up to the previous check. After a freeze, timers run before waiting events are read.
    const silentUntil = samples.at(-1)?.at ?? now;
    const { finished, failed } = work.counts;
    samples.push({ at: now, finished, failed });
    while (samples[1] && silentUntil - samples[1].at >= SILENCE_MS) samples.shift();
    const [first] = samples;
    if (!first || silentUntil - first.at < SILENCE_MS) return;

    const stuck = work.openSince(now - STUCK_MS);
    const total = finished - first.finished + stuck;
    const bad = Math.min(failed - first.failed + stuck, total);
    const id = [...running.keys()].at(-1);
    if (id === undefined) return;
    const earlier = routes.history.candidates.get(id)?.earlierFailures;
    if (earlier === undefined || total < WORK_MIN) return;
    const isWorse = bad >= BAD_MIN && bad > total * (2 * earlier + SHARE_MARGIN);
    if (bad <= total / 2 && !isWorse) return;

    // These failures must not count against the next candidate too.
    this.#samples = [];
    const harm = 'much more of its work has failed or is stuck than before';
    this.instance.rejectCandidate(id, `the instance has reached no node for ${SILENCE_MS / 1000} s, and ${harm}`);
  }

  close(): void {
    this.#isClosed = true;
    this.noteCandidates();
  }
}
