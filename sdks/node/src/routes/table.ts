/**
 * Decides under which routes a call counts, and keeps their number bounded (sdks/conformance/routes.md). It does no
 * I/O, and reads no clock.
 */

import { type CallResult, PAST_RESULTS_MIN, PERIOD_MS, RouteCounts, totalOf } from './counts.js';
import { ChangeHistory } from './history.js';
import { type Entry, listingOf, type RouteListing } from './listing.js';
import { hasRoutes, nameBySegments, numberOf, pathOf, routeName } from './names.js';
import { PathMemory } from './paths.js';

const ALL_REQUESTS = '*';
const ROUTES_MAX = 200;
const VARIANTS_MAX = 200;
const UNEARNED_MAX = 200;
const PROBES_MAX = 8;
/** The responses below 400 after which the segments of a path are a route. */
const EARNING_RESPONSES = 5;

/** The variants that a call has got, by flag. */
export type Variants = Map<string, string>;

export interface Result extends CallResult {
  readonly variants: Variants | undefined;
}

export type SavedRoutes = ReturnType<RouteTable['save']>;

export class RouteTable {
  readonly history = new ChangeHistory();
  /** The numbers of the routes that the response to the last report has named. */
  asked: readonly number[] = [];
  /** Whether that response had `Guardian-All-Routes`. */
  listsAll = false;
  readonly #routes = new Map<string, RouteCounts>();
  readonly #variants = new Map<string, RouteCounts>();
  /** By the number of the name, which callers have chosen, so that it is not saved. The oldest first. */
  readonly #unearned = new Map<number, { responses: number; readonly counts: RouteCounts }>();
  readonly #paths = new PathMemory();

  get isEmpty(): boolean {
    return this.#routes.size + this.#unearned.size === 0;
  }

  countRequest(method: string, target: string, pattern: string | undefined, result: Result): void {
    this.#countCall(hasRoutes(method) ? this.#nameOfRequest(method, target, pattern, result) : undefined, result);
  }

  /** `exists` says whether the result shows that the server has this method. */
  countGrpc(path: string, exists: boolean, result: Result): void {
    this.#countCall(this.#find(`gRPC ${pathOf(path).slice(1)}`, exists, result.endedAt), result);
  }

  countProbe(target: string, result: Result): void {
    const name = this.#find(`probe ${pathOf(target)}`, result.status < 400, result.endedAt);
    if (name) this.#count(name, result);
  }

  countJob(job: string, result: Result): void {
    const name = this.#find(job ? `job ${job}` : 'job', true, result.endedAt);
    if (name) this.#count(name, result);
  }

  noteChange(flags: readonly string[], now: number): void {
    this.#dropUnwatchedVariants(now);
    this.history.noteChange(flags, now);
  }

  /** A candidate that already ran, also in the previous process, keeps its time. */
  takeCandidate(id: number, flags: readonly string[], now: number): void {
    const first = this.history.candidates.get(id) ?? { id, takenAt: now, earlierFailures: this.#failureShare(now) };
    this.history.addCandidate({ ...first, flags });
  }

  /** For a candidate that is rejected, or has ended without becoming stable. */
  abortCandidate(id: number, now: number): void {
    const candidate = this.history.candidates.get(id);
    if (!candidate) return;
    const unearned = [...this.#unearned.values()];
    for (const { counts } of [...this.#entries(), ...unearned]) counts.dropRunsSince(candidate.takenAt, now);
    this.history.removeCandidate(id);
  }

  list(now: number): RouteListing {
    this.#dropUnwatchedVariants(now);
    return listingOf(this.#entries(), this, now, this.history.changedAt);
  }

  /** Plain data, in which the name of every time, and of nothing else, ends in `At`. */
  save() {
    return {
      routes: [...this.#routes],
      variants: [...this.#variants],
      unearned: [...this.#unearned],
      paths: this.#paths.save(),
      asked: this.asked,
      listsAll: this.listsAll,
      history: this.history.save(),
    };
  }

  restore(saved: SavedRoutes): void {
    for (const [name, counts] of saved.routes) this.#routes.set(name, RouteCounts.restore(counts));
    for (const [key, counts] of saved.variants) this.#variants.set(key, RouteCounts.restore(counts));
    for (const [number, { responses, counts }] of saved.unearned) {
      this.#unearned.set(number, { responses, counts: RouteCounts.restore(counts) });
    }
    this.#paths.restore(saved.paths);
    this.asked = saved.asked;
    this.listsAll = saved.listsAll;
    this.history.restore(saved.history);
  }

  #nameOfRequest(method: string, target: string, pattern: string | undefined, result: Result): string | undefined {
    if (pattern === undefined && this.#paths.isEmpty) {
      const name = nameBySegments(method, target);
      return name && (this.#routes.has(name) ? name : this.#earn(name, result));
    }
    const name =
      pattern === undefined ? this.#paths.recall(method, target) : this.#paths.remember(method, target, pattern);
    return name && this.#find(name, true, result.endedAt);
  }

  /** Returns the name if this result makes it a route. Otherwise it counts the result apart. */
  #earn(name: string, result: Result): string | undefined {
    const { status, endedAt } = result;
    const number = numberOf(name);
    let unearned = this.#unearned.get(number);
    if (!unearned) {
      if (this.#unearned.size >= UNEARNED_MAX) this.#unearned.delete(this.#unearned.keys().next().value as number);
      unearned = { responses: 0, counts: new RouteCounts(endedAt) };
      this.#unearned.set(number, unearned);
    }

    if (status < 400) unearned.responses++;
    if (unearned.responses >= EARNING_RESPONSES && this.#makeRoomFor(name, endedAt)) {
      this.#unearned.delete(number);
      this.#routes.set(name, unearned.counts);
      return name;
    }
    unearned.counts.add(result, this.history.changedAt);
    return undefined;
  }

  /** The name for this text, if it is a route or can become one. */
  #find(text: string, mayBeNew: boolean, now: number): string | undefined {
    if (this.#routes.has(text)) return text;
    const name = routeName(text);
    return this.#routes.has(name) || (mayBeNew && this.#makeRoomFor(name, now)) ? name : undefined;
  }

  #makeRoomFor(name: string, now: number): boolean {
    const probes = isProbe(name) ? [...this.#routes].filter(([other]) => isProbe(other)) : [];
    if (probes.length < PROBES_MAX && this.#routes.size < ROUTES_MAX) return true;
    for (const [other, { lastCallAt }] of probes.length < PROBES_MAX ? this.#routes : probes) {
      if (now - lastCallAt >= 2 * PERIOD_MS) return this.#routes.delete(other);
    }
    return false;
  }

  #countCall(name: string | undefined, result: Result): void {
    // A variant's run may keep the past of the call's route from before this result, so that route counts last.
    if (name || result.status !== 404) this.#count(ALL_REQUESTS, result, name);
    if (name) this.#count(name, result);
  }

  #count(name: string, result: Result, routeOfCall = name): void {
    const { variants, endedAt } = result;
    const { changedAt } = this.history;
    if (variants) {
      const route = this.#routeCounts(routeOfCall, endedAt);
      for (const [flag, variant] of variants) {
        this.#variantCounts(`${name}\n${flag}\n${variant}`, endedAt)?.add(result, changedAt, route);
      }
    }
    this.#routeCounts(name, endedAt).add(result, changedAt);
  }

  #routeCounts(name: string, now: number): RouteCounts {
    let counts = this.#routes.get(name);
    if (!counts) this.#routes.set(name, (counts = new RouteCounts(now)));
    return counts;
  }

  #variantCounts(key: string, now: number): RouteCounts | undefined {
    if (!this.#variants.has(key) && this.#variants.size < VARIANTS_MAX) this.#variants.set(key, new RouteCounts(now));
    return this.#variants.get(key);
  }

  #dropUnwatchedVariants(now: number): void {
    for (const key of this.#variants.keys()) {
      const [, flag = ''] = key.split('\n');
      if (!this.history.watches(flag, now)) this.#variants.delete(key);
    }
  }

  /** Returns nothing unless most work succeeds. */
  #failureShare(now: number): number | undefined {
    const work = [...this.#routes].filter(([name]) => name === ALL_REQUESTS || /^job\b/.test(name));
    const pasts = work.map(([, counts]) => counts.past(now));
    const results = pasts.reduce((sum, past) => sum + totalOf(past), 0);
    const failures = pasts.reduce((sum, past) => sum + past.failure, 0);
    return results >= PAST_RESULTS_MIN && failures < results / 2 ? failures / results : undefined;
  }

  #entries(): Entry[] {
    return [...this.#routes, ...this.#variants].map(([key, counts]) => ({ key, counts }));
  }
}

function isProbe(name: string): boolean {
  return name.startsWith('probe ');
}
