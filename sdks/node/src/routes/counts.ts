/** The results of one route in the last 30 minutes and in all, and its runs (sdks/conformance/routes.md). */

export const PERIOD_MS = 15 * 60_000;
/** With fewer results, a past says too little. */
export const PAST_RESULTS_MIN = 5;
const UNLIKELY_BELOW = 0.1;
/** Until a run is this unlikely, its results may be usual errors from before a change. */
const BEGUN_BELOW = 0.02;
/** An unlikely run of this length that ends so soon after a change was caused by the configs before it. */
const REPAIRED_RESULTS_MIN = 5;
const REPAIR_MS = 60_000;

export type Kind = 'success' | 'redirect' | 'client_error' | 'failure';
export type Tally = Record<Kind, number>;

export interface CallResult {
  /** An HTTP status, also for a job or a gRPC call. */
  readonly status: number;
  /** The bucket of durations in which the work has counted the call. */
  readonly bucket: number | undefined;
  readonly endedAt: number;
}

export interface Past extends Readonly<Tally> {
  readonly elapsedMs: number;
}

export interface Run {
  readonly kind: Exclude<Kind, 'success'>;
  /** From just before its first result. */
  readonly past: Past;
  results: number;
  /** The time of the result with which it became too unlikely for chance, but not before its second one. */
  beganAt: number;
  lastAt: number;
}

function kindOf(status: number): Kind {
  if (status < 300 || status === 304) return 'success';
  if (status < 400) return 'redirect';
  return status < 500 ? 'client_error' : 'failure';
}

export function totalOf(tally: Tally): number {
  return tally.success + tally.redirect + tally.client_error + tally.failure;
}

/** The logarithm of the chance of a run, because the chances of long runs would all be 0. */
export function logChanceOf({ kind, past, results }: Run): number {
  return results * Math.log((past[kind] + 1) / (totalOf(past) + 2));
}

export function isUnlikely(run: Run): boolean {
  return run.results >= 2 && followsOtherKind(run) && logChanceOf(run) < Math.log(UNLIKELY_BELOW);
}

/** Its fields are public, because they are saved as JSON. */
export class RouteCounts {
  lastCallAt: number;
  periodBeganAt: number;
  newer = emptyTally();
  older = emptyTally();
  failures: Run | undefined;
  /** Redirects or client errors. */
  refusals: Run | undefined;
  /** All results since the first call, as `counts` in a report. They only grow. */
  totals = { successes: 0, redirects: 0, client_errors: 0, throttled: 0, failures: 0, durations: [] as number[] };

  constructor(readonly firstCallAt: number) {
    this.lastCallAt = firstCallAt;
    this.periodBeganAt = firstCallAt;
  }

  static restore(saved: RouteCounts): RouteCounts {
    return Object.assign(new RouteCounts(saved.firstCallAt), saved);
  }

  /** `changedAt` is when the running configs last changed. Only the counts of a variant get the call's `route`. */
  add(result: CallResult, changedAt: number | undefined, route?: RouteCounts): void {
    const kind = kindOf(result.status);
    const now = result.endedAt;
    this.#advance(now);
    if (this.failures && kind !== 'failure') {
      this.#subtractIfRepaired(this.failures, now, changedAt);
      this.failures = undefined;
    }
    if (this.refusals && kind !== 'failure' && kind !== this.refusals.kind) {
      this.#subtractIfRepaired(this.refusals, now, changedAt);
      this.refusals = undefined;
    }

    if (kind === 'failure') this.failures = this.#extend(this.failures, kind, now, route);
    else if (kind !== 'success' && !route) this.refusals = this.#extend(this.refusals, kind, now);
    this.newer[kind]++;
    this.#addToTotals(kind, result);
    this.lastCallAt = now;
  }

  past(now: number): Past {
    this.#advance(now);
    const { newer, older } = this;
    return {
      elapsedMs: now - Math.max(this.periodBeganAt - PERIOD_MS, this.firstCallAt),
      success: newer.success + older.success,
      redirect: newer.redirect + older.redirect,
      client_error: newer.client_error + older.client_error,
      failure: newer.failure + older.failure,
    };
  }

  runs(): Run[] {
    return [this.failures, this.refusals].filter((run) => run !== undefined);
  }

  /** The results of a bad candidate must not excuse the next one. */
  dropRunsSince(takenAt: number, now: number): void {
    this.#advance(now);
    for (const run of this.runs().filter(({ beganAt }) => beganAt >= takenAt)) {
      if (isUnlikely(run)) this.#subtract(run);
      if (run === this.failures) this.failures = undefined;
      else this.refusals = undefined;
    }
  }

  #addToTotals(kind: Kind, { status, bucket }: CallResult): void {
    const { totals } = this;
    if (kind === 'success') totals.successes++;
    else if (kind === 'redirect') totals.redirects++;
    else if (kind === 'failure') totals.failures++;
    else if (status === 429) totals.throttled++;
    else totals.client_errors++;

    // The work has timed the start of a response that may have failed later.
    if (bucket === undefined || status >= 400) return;
    while (totals.durations.length < bucket) totals.durations.push(0);
    totals.durations[bucket] = (totals.durations[bucket] ?? 0) + 1;
  }

  #advance(now: number): void {
    if (now - this.periodBeganAt < PERIOD_MS) return;
    const periods = Math.floor((now - this.periodBeganAt) / PERIOD_MS);
    this.older = periods === 1 ? this.newer : emptyTally();
    this.newer = emptyTally();
    this.periodBeganAt += periods * PERIOD_MS;
  }

  #extend(run: Run | undefined, kind: Run['kind'], now: number, route?: RouteCounts): Run {
    if (!run) {
      const own = this.past(now);
      const past = route && totalOf(own) < PAST_RESULTS_MIN ? route.past(now) : own;
      return { kind, past, results: 1, beganAt: now, lastAt: now };
    }
    if (run.results === 1 || (followsOtherKind(run) && logChanceOf(run) >= Math.log(BEGUN_BELOW))) run.beganAt = now;
    run.results++;
    run.lastAt = now;
    return run;
  }

  #subtractIfRepaired(run: Run, now: number, changedAt: number | undefined): void {
    const followsChange = changedAt !== undefined && now - changedAt <= REPAIR_MS;
    if (followsChange && run.results >= REPAIRED_RESULTS_MIN && isUnlikely(run)) this.#subtract(run);
  }

  #subtract({ kind, results }: Run): void {
    const fromNewer = Math.min(results, this.newer[kind]);
    this.newer[kind] -= fromNewer;
    this.older[kind] = Math.max(this.older[kind] - (results - fromNewer), 0);
  }
}

function followsOtherKind({ kind, past }: Run): boolean {
  return totalOf(past) > past[kind];
}

function emptyTally(): Tally {
  return { success: 0, redirect: 0, client_error: 0, failure: 0 };
}
