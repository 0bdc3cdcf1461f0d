/** The member `routes` of a report. */

import { isUnlikely, logChanceOf, PERIOD_MS, type RouteCounts, type Run } from './counts.js';
import { numberOf } from './names.js';

const UNLIKELY_MAX = 8;
const ASKED_MAX = 16;
const ALL_ROUTES_MAX = 100;
const NUMBER_MAX = 2 ** 32 - 1;

export interface Entry {
  /** The name of a route. For a variant, its flag and its name follow on two more lines. */
  readonly key: string;
  readonly counts: RouteCounts;
}

/** What the response to a report wants the next one to list. */
export interface RouteRequest {
  readonly asked: readonly number[];
  readonly listsAll: boolean;
}

export interface RouteListing {
  items?: ReturnType<typeof itemOf>[];
  unknown?: number[];
}

/** The numbers in the header `Guardian-Routes`. */
export function askedIn(header: unknown): number[] {
  const words = typeof header === 'string' ? header.split(',') : [];
  const numbers = words.filter((word) => /^\s*\d+\s*$/.test(word)).map(Number);
  return [...new Set(numbers.filter((number) => number <= NUMBER_MAX))].slice(0, ASKED_MAX);
}

export function listingOf(
  entries: Entry[],
  { asked, listsAll }: RouteRequest,
  now: number,
  changedAt = -Infinity,
): RouteListing {
  const followsChange = (run: Run) => Number(run.beganAt >= changedAt);
  const unlikely = entries
    .flatMap((entry) => entry.counts.runs().map((run) => ({ entry, run })))
    .filter(({ run }) => now - run.beganAt <= 2 * PERIOD_MS && isUnlikely(run))
    .sort((a, b) => followsChange(b.run) - followsChange(a.run) || logChanceOf(a.run) - logChanceOf(b.run))
    .slice(0, UNLIKELY_MAX);

  const wanted = new Set(listsAll ? calledLast(entries, now) : []);
  const unknown = [];
  const byNumber = new Map(asked.length > 0 ? entries.map((entry) => [numberOf(entry.key), entry]) : []);
  for (const number of asked) {
    const entry = byNumber.get(number);
    if (entry) wanted.add(entry);
    else unknown.push(number);
  }

  const listed: { entry: Entry; run?: Run }[] = [...unlikely];
  for (const entry of wanted) {
    const runs = entry.counts.runs();
    if (runs.length === 0) listed.push({ entry });
    for (const run of runs) if (!unlikely.some((other) => other.run === run)) listed.push({ entry, run });
  }
  const items = listed.map(({ entry, run }) => itemOf(entry, run, now, listsAll));
  return { ...(items.length > 0 && { items }), ...(unknown.length > 0 && { unknown }) };
}

function calledLast(entries: Entry[], now: number): Entry[] {
  return entries
    .filter(({ counts }) => now - counts.lastCallAt <= 2 * PERIOD_MS)
    .sort((a, b) => b.counts.lastCallAt - a.counts.lastCallAt)
    .slice(0, ALL_ROUTES_MAX);
}

function itemOf({ key, counts }: Entry, run: Run | undefined, now: number, hasCounts: boolean) {
  const age = (time: number) => Math.floor(now - time);
  const [name, flag, variant] = key.split('\n');
  const past = run?.past ?? counts.past(now);
  return {
    name,
    flag,
    variant,
    last_call_ms: age(counts.lastCallAt),
    past: {
      elapsed_ms: Math.floor(past.elapsedMs),
      successes: past.success,
      redirects: past.redirect,
      client_errors: past.client_error,
      failures: past.failure,
    },
    run: run && { kind: run.kind, results: run.results, began_ms: age(run.beganAt), last_ms: age(run.lastAt) },
    counts: hasCounts ? { ...counts.totals, durations: [...counts.totals.durations] } : undefined,
  };
}
