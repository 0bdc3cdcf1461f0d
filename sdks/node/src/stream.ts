/** Reads complete states from the state stream, and moves between the nodes. It knows nothing of the application. */

import { once } from 'node:events';
import { EventParser } from './events.js';
import type { Freshness } from './freshness.js';
import { debug, type Log, messageOf } from './log.js';
import type { Settings } from './settings.js';
import { EMPTY_STATE, integer, type State, StateBuilder } from './state.js';
import { backoffMs, DeadlineError, patient, pause, TIMER_MAX_MS } from './time.js';
import { Refusal, type Transport } from './transport.js';
import { openWatch, parseEvent } from './watch.js';

/** A node that is behind waits for 5 s before it says so. */
const RESPONSE_MS = patient(7000);
const LEADERLESS_STAY_MS = 3000;
/** A connection that lasted so long was no failure. */
const STEADY_MS = 2000;

export interface StreamListener {
  /** A node has completed a step of the request, or has sent more bytes. */
  progressed?: () => void;
  /** A node has sent its first state or heartbeat. */
  connected?(node: string): void;
  /** Precedes `state`, except for a heartbeat. It has the state's unchecked `report_within_ms`. */
  assembled?(state: State, reportWithinMs: unknown): void;
  /** A state is complete, or a heartbeat has advanced its revision. */
  state(state: State): void;
  /** An attempt has failed. `isFinal` means that trying again will not help. */
  failed(isFinal: boolean): void;
}

export class StateStream {
  state = EMPTY_STATE;
  /** The last failure with its node, until a node answers again. */
  lastError: string | undefined;
  /** The last unmasked failure of each node. A timeout replaces no other failure, because it says less. */
  readonly failures = new Map<string, string>();
  lastId: string | undefined;
  /** Resolves at the end of the last connection that a node has accepted. */
  ended: Promise<unknown> = Promise.resolve();
  /** In a random order, so that the clients of a lost node spread over all others. */
  readonly #nodes: string[] = [];
  #index = 0;
  #connection: AbortController | undefined;
  #builder: StateBuilder | undefined;
  // The nodes that have lately shown each of these conditions.
  readonly #behind = new Set<string>();
  readonly #leaderless = new Set<string>();
  readonly #withoutKey = new Set<string>();

  constructor(
    private readonly settings: Settings,
    private readonly transport: Transport,
    private readonly log: Log,
    private readonly freshness: Freshness,
    private instanceId?: string,
  ) {
    for (const [at, node] of settings.servers.entries()) {
      this.#nodes.splice(Math.floor(Math.random() * (at + 1)), 0, node);
    }
  }

  get node(): string {
    return this.#nodes[this.#index % this.#nodes.length] ?? '';
  }

  /** Connects again and again until the signal aborts. It never fails. */
  async follow(listener: StreamListener, signal: AbortSignal): Promise<void> {
    const { servers, timeoutMs } = this.settings;
    const initial = this.state;
    const isStopped = () => signal.aborted;
    signal.addEventListener('abort', () => this.#connection?.abort());
    for (let attempt = 1, failures = 0; !isStopped(); attempt++) {
      const began = performance.now();
      const before = this.state;
      // One node that hangs must not use up the time of the start.
      const isHurried = before === initial && attempt < servers.length;
      const responseMs = isHurried ? Math.min(timeoutMs / servers.length, RESPONSE_MS) : RESPONSE_MS;
      const error = await this.#read(listener, responseMs).catch((error: unknown) => error);
      if (isStopped()) return;
      const wasSteady = this.state !== before && performance.now() - began > STEADY_MS;
      if (wasSteady || this.state.revision !== before.revision) failures = 0;
      const refusal = error instanceof Refusal ? error : undefined;
      const isFinal = this.#noteFailure(error, refusal);
      if (this.state !== EMPTY_STATE && (isFinal || failures >= servers.length)) {
        this.log.warnOnce(isFinal ? 'refusal' : 'outage', `gets no updates: ${this.lastError}`);
      }
      if (refusal?.retry !== 'later') this.#index++;
      listener.failed(isFinal);
      await pause((refusal?.retryAfterMs ?? 0) + backoffMs(failures++), signal);
    }
  }

  /** Tries each node once, without pauses, until the signal aborts or a failure is final. */
  async tryEachNode(listener: StreamListener, signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.#connection?.abort());
    for (let left = this.#nodes.length; left > 0; left--) {
      const error = await this.#read(listener, RESPONSE_MS).catch((error: unknown) => error);
      if (signal.aborted) return;
      const isFinal = this.leaveNode(error);
      listener.failed(isFinal);
      if (isFinal) return;
    }
  }

  /** Notes a failure, so that the next attempt goes to another node. Returns whether the failure is final. */
  leaveNode(error: unknown): boolean {
    const isFinal = this.#noteFailure(error, error instanceof Refusal ? error : undefined);
    this.#index++;
    return isFinal;
  }

  /** Connects again as a plain reader, which gets no candidates. */
  dropInstanceId(): void {
    if (!this.instanceId) return;
    this.instanceId = undefined;
    this.lastId = undefined;
    this.#connection?.abort(new Error('the client connects again without an instance id'));
  }

  /** Returns whether the failure is final. */
  #noteFailure(error: unknown, refusal?: Refusal): boolean {
    const cause = messageOf(error);
    if (!(error instanceof DeadlineError && this.failures.has(this.node))) this.failures.set(this.node, cause);
    this.freshness.noteLoss();
    this.lastError = this.log.reason(`${this.node}: ${cause}`);
    debug('the connection to %s has ended', this.node);
    const count = this.settings.servers.length;
    if (refusal?.code === 'behind' && this.#behind.add(this.node).size === count) this.lastId = undefined;
    return refusal?.retry === 'never';
  }

  /** Reads one connection, and fails with the cause of its end. */
  async #read(listener: StreamListener, responseMs: number): Promise<never> {
    const connection = (this.#connection = new AbortController());
    const leaveAfter = (ms: number, cause: string) =>
      setTimeout(() => connection.abort(new DeadlineError(cause)), Math.min(ms, TIMER_MAX_MS)).unref();
    let silence = leaveAfter(responseMs, 'no response in time');
    let stay: NodeJS.Timeout | undefined;
    const expectHeartbeats = (intervalMs: number) => {
      clearTimeout(silence);
      silence = leaveAfter(2 * intervalMs + 3000, 'the stream is silent');
    };
    try {
      const response = await this.#open(connection.signal, listener.progressed);
      connection.signal.throwIfAborted();
      this.ended = once(connection.signal, 'abort');
      expectHeartbeats(Number(response.headers['guardian-heartbeat-ms']) || 15_000);
      const parser = new EventParser();
      let isConnected = false;
      this.#builder = undefined;
      for await (const chunk of response) {
        silence.refresh();
        for (const { name, id, data } of parser.push(chunk as Buffer)) {
          connection.signal.throwIfAborted();
          if (name !== 'state' && name !== 'heartbeat') continue;
          const body = parseEvent(data);
          if (typeof body.heartbeat_ms === 'number') expectHeartbeats(body.heartbeat_ms);
          const state = name === 'state' ? this.#addPart(body) : this.#advance(body);
          if (!state) continue;
          this.#remember(state, id);
          if (!isConnected) listener.connected?.(this.node);
          isConnected = true;
          if (name === 'state') listener.assembled?.(state, body.report_within_ms);
          listener.state(state);
          if (body.leaderless !== true) {
            this.freshness.noteLeader();
            this.#leaderless.clear();
            clearTimeout(stay);
            stay = undefined;
          } else {
            this.freshness.noteLoss();
            if (this.#hasAlternative(this.#leaderless)) throw new Error('it has no leader');
            stay ??= leaveAfter(LEADERLESS_STAY_MS, 'it has no leader');
          }
        }
        listener.progressed?.();
      }
      throw new Error('the stream has ended');
    } catch (error) {
      connection.signal.throwIfAborted();
      throw error;
    } finally {
      clearTimeout(silence);
      clearTimeout(stay);
      connection.abort();
    }
  }

  async #open(signal: AbortSignal, progressed: StreamListener['progressed']) {
    const { labels } = this.settings;
    const headers: Record<string, string> = {};
    if (this.lastId) headers['Last-Event-ID'] = this.lastId;
    if (this.instanceId) {
      const parameters = Object.entries(labels).map(([name, value]) => `;${name}=${JSON.stringify(value)}`);
      headers['Guardian-Instance'] = `"${this.instanceId}"${parameters.join('')}`;
    }
    await this.transport.loadCredential();
    return openWatch(this.transport, this.node, { selection: this.settings, headers, signal, progressed });
  }

  #addPart(part: Record<string, unknown>): State | undefined {
    if (part.full === true) this.#builder = new StateBuilder(this.state, true);
    if (!this.#builder && !this.lastId) throw new Error('the first state is not a full one');
    const builder = (this.#builder ??= new StateBuilder(this.state, false));
    builder.add(part);
    if (part.more === true) return undefined;
    this.#builder = undefined;
    if (!builder.prefersOtherNode) this.#withoutKey.clear();
    else if (this.#hasAlternative(this.#withoutKey)) throw new Error('it lacks the key of a secret value');
    return builder.build(part.revision);
  }

  #advance(heartbeat: Record<string, unknown>): State | undefined {
    return this.lastId && !this.#builder ? { ...this.state, revision: integer(heartbeat.revision) } : undefined;
  }

  #remember(state: State, id: string | undefined): void {
    this.state = state;
    this.lastId = id ?? this.lastId;
    this.lastError = undefined;
    this.#behind.clear();
    this.log.resolve('refusal');
    this.log.resolve('outage');
  }

  /** Adds this node to those with a fault. Returns whether there is a node that has not been tried since. */
  #hasAlternative(faulty: Set<string>): boolean {
    return !faulty.has(this.node) && faulty.add(this.node).size < this.settings.servers.length;
  }
}
