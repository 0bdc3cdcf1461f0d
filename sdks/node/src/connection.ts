/** What both kinds of a client's link to the cluster share: the start, the cache and the end. */

import { Cache } from './cache.js';
import type { Source } from './guardian.js';
import type { Instance } from './instance.js';
import { GuardianError, messageOf } from './log.js';
import { CLOSE_MS } from './reporter.js';
import type { HealthMonitor } from './health.js';
import type { Selection, Settings } from './settings.js';
import { StaleRound, type StaleState } from './stale.js';
import { EMPTY_STATE, type State } from './state.js';
import { StateStream, type StreamListener } from './stream.js';
import { atMost, DeadlineError, patient, within } from './time.js';
import { Transport } from './transport.js';

const CACHE_READ_MS = 10_000;
/** How long a stream that a node has accepted may outlast the default timeout of the start. */
const GRACE_MS = patient(2000);

export const USED_AFTER_CLOSE = 'the client is used after it was closed, so its values no longer change';

export abstract class Connection {
  source: Source = 'cluster';
  health: HealthMonitor | undefined;
  readonly stream: StateStream;
  protected readonly transport: Transport;
  /** Ends the current reading of the stream. */
  protected reading = new AbortController();
  protected readonly cache: Cache;

  constructor(
    readonly settings: Settings,
    protected readonly instance: Instance,
    instanceId?: string,
  ) {
    this.transport = new Transport(settings);
    this.stream = new StateStream(settings, this.transport, instance.log, instance.freshness, instanceId);
    this.cache = new Cache(settings, instance.log);
    instance.bindings.origin = `environment ${settings.environment} of project ${settings.project}`;
    instance.listener.accepted = (state, boundKeys) => {
      if (this.source === 'cluster') this.cache.save(state, boundKeys);
    };
    instance.listener.lastBound = (key) =>
      within(CACHE_READ_MS, () => this.cache.lastBound(key)).catch(() => undefined);
  }

  get selection(): Selection {
    return this.settings;
  }

  get cacheError(): string | undefined {
    return this.cache.lastError;
  }

  /** Gives the instance its first state, from a node or from the cache. */
  async start(signal?: AbortSignal): Promise<void> {
    await this.transport.loadCredential();
    signal?.throwIfAborted();
    const { origin } = this.instance.bindings;
    let cancel: () => void = () => undefined;
    const first = new Promise<void>((resolve, reject) => {
      cancel = resolve;
      this.connect({
        state: () => resolve(),
        failed: (isFinal) => isFinal && reject(new GuardianError(`cannot read ${origin}: ${this.stream.lastError}`)),
      });
    });
    signal?.addEventListener('abort', cancel);

    // A timeout that the user has set must include the stale reads, so they run while the stream may still win.
    const { timeoutMs, timeoutIsLimit } = this.settings;
    const round = new StaleRound(this.settings, this.transport);
    const staleInTime = timeoutIsLimit ? round.newestWithin(timeoutMs) : undefined;
    try {
      await within(timeoutMs, () => first);
    } catch (error) {
      if (!(error instanceof DeadlineError)) throw error;
      if (timeoutIsLimit || !(await this.#endsWithinGrace(first))) {
        const stale = await Promise.race([staleInTime ?? round.newest(), first.then(() => undefined)]);
        round.close();
        signal?.throwIfAborted();
        await this.#fallBack(stale, round);
      }
    } finally {
      round.close();
      signal?.removeEventListener('abort', cancel);
    }
    signal?.throwIfAborted();
    await this.instance.offer(this.stream.state);
  }

  /** A promise that never fails if the values must be renewed before their use, and otherwise nothing. */
  abstract refresh(): Promise<void> | undefined;

  async close(): Promise<void> {
    this.instance.close();
    this.reading.abort();
    await Promise.all([this.leave(), atMost(CLOSE_MS, this.cache.flush())]);
    this.transport.close();
  }

  /** Begins to read the stream, and tells `start` what happens. */
  protected abstract connect(start: StreamListener): void;

  protected abstract leave(): Promise<void>;

  protected deliver(state: State): Promise<void> {
    this.source = 'cluster';
    return this.instance.offer(state);
  }

  /** Waits while a stream is open. Its node is busy, and stale reads would add load. */
  #endsWithinGrace(ordinaryStart: Promise<void>): Promise<boolean> {
    return Promise.race([ordinaryStart.then(() => true), atMost(GRACE_MS, this.stream.ended).then(() => false)]);
  }

  /** Takes the newer of the nodes' stale configs and the cache, unless the stream has brought a state. */
  async #fallBack(stale: StaleState | undefined, round: StaleRound): Promise<void> {
    const [cached] = await Promise.allSettled([within(CACHE_READ_MS, () => this.cache.load())]);
    // A node may have answered meanwhile.
    if (this.stream.state !== EMPTY_STATE) return;

    const cachedRevision =
      cached.status === 'fulfilled' ? Math.max(cached.value.revision, cached.value.flagsRevision) : 0;
    if (stale && cachedRevision <= stale.state.revision) {
      this.#startFrom('stale', stale.state, `the stale configs of ${stale.node}`);
    } else if (cached.status === 'fulfilled') {
      this.#startFrom('cache', cached.value, 'the cache');
    } else {
      const failures = this.settings.servers.map((node) => this.#failureOf(node, round));
      throw new GuardianError(`cannot start: ${failures.join('; ')}; ${messageOf(cached.reason)}`);
    }
  }

  #startFrom(source: Source, state: State, description: string): void {
    const { stream, instance } = this;
    this.source = source;
    stream.state = state;
    stream.lastError ??= `${stream.node}: no state in time`;
    instance.freshness.markStale();
    instance.log.warn(`starts from ${description} at revision ${state.revision}: ${stream.lastError}`);
  }

  #failureOf(node: string, round: StaleRound): string {
    const causes = new Set([this.stream.failures.get(node) ?? 'no state in time', round.failures.get(node)]);
    return this.instance.log.reason(`${node}: ${[...causes].join(', and for a stale read: ')}`);
  }
}
