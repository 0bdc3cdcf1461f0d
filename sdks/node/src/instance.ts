/** Decides which stable configs and candidates the application runs, and keeps its verdicts. It does no I/O. */

import { Bindings, type Cell, type Reasons } from './bindings.js';
import { Freshness } from './freshness.js';
import type { DefaultOption } from './guardian.js';
import { debug, GuardianError, type Log, messageOf, oneLine } from './log.js';
import { VariantScope } from './routes/scope.js';
import { RouteTable } from './routes/table.js';
import type { Schema } from './schema.js';
import { Signals } from './signals.js';
import {
  allowsFallback,
  type CachedState,
  type Candidate,
  changedKeys,
  type Changes,
  type Config,
  type Configs,
  EMPTY_STATE,
  flagsAmong,
  includes,
  overlay,
  type State,
} from './state.js';
import { SerialTask } from './task.js';
import { KeyUsage } from './usage.js';
import { UsedKeys } from './used-keys.js';
import { WorkMeter } from './work.js';

export interface RunningCandidate {
  readonly changes: Changes;
  readonly takenAt: number;
}

export interface InstanceListener {
  /** The application has accepted other stable configs, or has bound more of them. */
  accepted?(state: CachedState, boundKeys: string[]): void;
  /** The cached version of a key that was bound last. */
  lastBound?(key: string): Promise<Config | undefined>;
  /** A candidate is pending, or a bind has failed. The application learns of it when this resolves. */
  announce?(): Promise<void>;
  /** The values or the verdicts may have changed. */
  changed?(): void;
}

export class Instance {
  listener: InstanceListener = {};
  readonly bindings: Bindings;
  readonly signals: Signals;
  readonly work: WorkMeter;
  readonly routes = new RouteTable();
  readonly scope = new VariantScope(this.routes.history, () => this.#evaluatesFlags());
  readonly usage = new KeyUsage();
  /** A value for the start has a cell too. */
  readonly usedKeys = new UsedKeys(
    () => [...this.bindings.cells].map(({ key }) => key),
    (key) => this.#state.stable.has(key),
  );
  readonly freshness = new Freshness();
  readonly startedAt = performance.now();
  readonly cpuAtStart = process.cpuUsage();
  /** The revision of the last state that was taken, with or without success. */
  appliedRevision: number | undefined;
  /** By id, the oldest first. */
  readonly running = new Map<number, RunningCandidate>();
  readonly pending = new Set<number>();
  readonly rejectedCandidates = new Map<number, string>();
  /** The last stable change, with a reason if the application has rejected it afterwards. */
  lastChange: { readonly keys: readonly string[]; reason?: string } = { keys: [] };
  /** Whether `lastChange` is still on trial. */
  isTryingStable = false;
  /** Whether the application has asked for the direct call. */
  hasDirectFlags = false;

  #state = EMPTY_STATE;
  #accepted: Configs = EMPTY_STATE.stable;
  #acceptedRevision = 0;
  #acceptedErrors = EMPTY_STATE.errors;
  #refused: { stable: Configs; revision: number; reasons: Reasons } | undefined;
  #candidateOnTrial: number | undefined;
  #takesCandidates = true;
  #hasNews = false;
  #isClosed = false;
  readonly #task: SerialTask;

  constructor(readonly log: Log) {
    this.bindings = new Bindings(log, (before, keys) => this.#noteSwap(before, keys));
    this.signals = new Signals(log);
    this.work = new WorkMeter(this.signals);
    this.#task = new SerialTask('guardian-changes', log, () => this.#takeNewest());
  }

  /** The revision of the stable configs that the application runs. */
  get acceptedRevision(): number {
    return this.#acceptedRevision;
  }

  /** The configs from which `configToEvaluate` takes every key. During a refusal, there are no such configs. */
  get flagConfigs(): Configs | undefined {
    return this.#refused ? undefined : this.bindings.configs;
  }

  /** Resolves when this state or a newer one has been tried. */
  offer(state: State): Promise<void> {
    const isHeartbeat = state.stable === this.#state.stable && this.#takesCandidates;
    if (!isHeartbeat) this.log.mask.learn(state, new Set([...this.bindings.cells].map(({ key }) => key)));
    this.#hasNews ||= !isHeartbeat;
    this.#state = state;
    this.#takesCandidates = true;
    return this.#task.request();
  }

  /** Runs only stable configs until the next state. */
  dropCandidates(): void {
    this.#takesCandidates = false;
    if (this.running.size + this.pending.size > 0) this.#reconsider();
  }

  /** It does not wait for a change that is under way, so that a callback may bind too. */
  async bind(key: string, schema: Schema<unknown>, ifMissing?: DefaultOption): Promise<Cell> {
    const cell = await this.#addCell(key, schema, ifMissing);
    if (this.usage.noteLiveKey(key)) this.listener.changed?.();
    return cell;
  }

  async #addCell(key: string, schema: Schema<unknown>, ifMissing?: DefaultOption): Promise<Cell> {
    this.#noteRead(key);
    const current = () => this.bindings.configs.get(key)?.json;
    for (;;) {
      const json = current();
      try {
        const value = await this.bindings.read(schema, json, this.#usableDefault(key, ifMissing));
        const cell = { key, schema, ifMissing, json, value };
        if (json !== current()) continue;
        this.bindings.add(cell);
        this.#save();
        if (this.usage.forgetFailedBind(key) || this.#candidateOf(key) !== undefined) this.listener.changed?.();
        return cell;
      } catch (error) {
        if (json !== current()) continue;
        const reason = this.#reasonOfFailedRead(key, json, error);
        const id = this.#candidateOf(key);
        if (this.#isClosed) throw new GuardianError(reason);
        if (id === undefined) {
          await this.#fallBack(key, schema, json, reason);
        } else {
          this.rejectCandidate(id, reason);
          await this.#task.done();
        }
      }
    }
  }

  /** The value of a stable config. A binding that nobody reads validates its later versions. */
  async atStart(key: string, schema: Schema<unknown>, ifMissing?: DefaultOption): Promise<unknown> {
    this.#noteRead(key);
    if (this.usage.noteStartKey(key)) this.listener.changed?.();
    const json = this.#accepted.get(key)?.json;
    let value: unknown;
    try {
      value = await this.bindings.read(schema, json, this.#usableDefault(key, ifMissing));
    } catch (error) {
      const reason = this.#reasonOfFailedRead(key, json, error);
      if (json === this.#accepted.get(key)?.json) await this.#fallBack(key, schema, json, reason);
      return this.atStart(key, schema, ifMissing);
    }

    await this.#addCell(key, schema, ifMissing);
    this.usage.noteStartValue(key, json);
    if (json !== this.#state.stable.get(key)?.json) this.listener.changed?.();
    return value;
  }

  /** The config for an evaluation. Flags move on during a refusal, so that a kill switch arrives. */
  configToEvaluate(key: string): Config | undefined {
    const configs = this.#refused && this.#isStableFlag(key) ? this.#refused.stable : this.bindings.configs;
    const config = configs.get(key);
    this.usage.noteEvaluation(key, config !== undefined);
    if (this.usage.wasEvaluated(key)) this.usedKeys.noteRead(key);
    return config;
  }

  reject(text: string): void {
    const reason = this.log.reason(text);
    const id = this.#candidateOnTrial ?? [...this.running.keys()].at(-1);
    if (id === undefined) {
      if (this.lastChange.reason !== undefined) return;
      this.lastChange.reason = reason;
      this.log.warn(`rejected the last change, whose values stay: ${reason}`);
      this.listener.changed?.();
    } else {
      this.rejectCandidate(id, reason);
    }
  }

  rejectCandidate(id: number, reason: string): void {
    if (!this.rejectedCandidates.has(id)) {
      this.rejectedCandidates.set(id, reason);
      this.routes.abortCandidate(id, performance.now());
      this.log.warn(`rejected the candidate of change ${id}: ${reason}`);
      this.listener.changed?.();
    }
    this.#reconsider();
  }

  /** The stable configs that the application refuses, or that the server cannot send. */
  rejectedKeys(): Reasons {
    const refused = [...(this.#refused?.reasons ?? [])].filter(([key]) => this.#candidateOf(key) === undefined);
    const reasons = new Map(refused);
    const { keys, reason } = this.lastChange;
    if (reason !== undefined) for (const key of keys) if (!reasons.has(key)) reasons.set(key, reason);
    for (const [key, detail] of this.#state.errors) reasons.set(key, oneLine(`${key}: ${detail}`));
    return reasons;
  }

  /** The keys whose newest stable version the application lacks because it refuses another key. */
  heldBackKeys(): string[] {
    if (!this.#refused) return [];
    const { stable, reasons } = this.#refused;
    const delivered = this.#evaluatesFlags() ? this.#newerFlags() : undefined;
    return changedKeys(this.#accepted, stable).filter(
      (key) => !reasons.has(key) && !delivered?.has(key) && this.#candidateOf(key) === undefined,
    );
  }

  /** The keys of candidates that the application has neither bound nor evaluated. */
  unusedKeys(): string[] {
    const keys = new Set([...this.#state.candidates.values()].flatMap(({ changes }) => [...changes.keys()]));
    return [...keys].filter((key) => !this.bindings.isBound(key) && !this.usage.wasEvaluated(key));
  }

  keysNeedingRestart(): string[] {
    return this.usage.outdatedStartKeys(this.#state.stable);
  }

  close(): void {
    this.#isClosed = true;
    this.freshness.stopTimer();
  }

  #evaluatesFlags(): boolean {
    return this.hasDirectFlags || this.bindings.observers.size > 0;
  }

  /** The application needs the key even if its bind fails. */
  #noteRead(key: string): void {
    if (this.#state.stable.has(key)) this.usedKeys.noteRead(key);
  }

  /** A config that could not be sent has no document here, but it exists. */
  #usableDefault(key: string, ifMissing: DefaultOption | undefined): DefaultOption | undefined {
    return this.#state.errors.has(key) ? undefined : ifMissing;
  }

  #reasonOfFailedRead(key: string, json: string | undefined, error: unknown): string {
    const unsent = json === undefined ? this.#state.errors.get(key) : undefined;
    return this.log.reason(`${key}: ${unsent ?? messageOf(error)}`);
  }

  /**
   * Puts the cached version in the place of a stable config that a schema refuses. The instance is then like one that
   * was running when that config arrived. Without a usable version, this reports the reason, and throws it.
   */
  async #fallBack(
    key: string,
    schema: Schema<unknown>,
    refusedJson: string | undefined,
    reason: string,
  ): Promise<void> {
    const before = this.#accepted.get(key);
    const cached = await this.#validCachedVersion(key, schema);
    if (this.#accepted.get(key) !== before) return;
    if (!cached || cached.json === refusedJson) {
      const { listener } = this;
      await this.usage.noteFailedBind(key, reason, async () => listener.announce?.());
      throw new GuardianError(reason);
    }

    const layers = [new Map([[key, cached]])];
    this.#refused ??= { stable: this.#accepted, revision: this.#acceptedRevision, reasons: new Map() };
    this.#refused.reasons.set(key, reason);
    this.#accepted = overlay(this.#accepted, layers);
    if (this.#candidateOf(key) === undefined) this.bindings.configs = overlay(this.bindings.configs, layers);
    this.log.warn(`uses the cached version of a config that it rejects: ${reason}`);
    this.#reconsider();
  }

  async #validCachedVersion(key: string, schema: Schema<unknown>): Promise<Config | undefined> {
    if (!allowsFallback(this.#state.stable.get(key))) return undefined;
    const cached = await this.listener.lastBound?.(key);
    return this.bindings.read(schema, cached?.json).then(
      () => cached,
      () => undefined,
    );
  }

  #reconsider(): void {
    this.#hasNews = true;
    void this.#task.request();
  }

  async #takeNewest(): Promise<void> {
    try {
      await this.#take(this.#state);
    } catch (error) {
      // The next run takes the whole state again.
      this.#hasNews = true;
      this.#candidateOnTrial = undefined;
      this.isTryingStable = false;
      this.bindings.isChanging = false;
      this.pending.clear();
      throw error;
    }
  }

  async #take(state: State): Promise<void> {
    if (this.#isClosed) return;
    const hasNews = this.#hasNews;
    this.#hasNews = false;
    if (hasNews) {
      debug('taking revision %d with %d candidates', state.revision, state.candidates.size);
      for (const id of this.rejectedCandidates.keys())
        if (!state.candidates.has(id)) this.rejectedCandidates.delete(id);
      for (const [id, { error }] of state.candidates) {
        if (error && this.#wants(id)) this.rejectCandidate(id, this.log.reason(error));
      }
      this.isTryingStable = true;
      await this.#takeStable(state);
      this.isTryingStable = false;
      this.appliedRevision ??= state.revision;
      this.#forgetInheritedCandidates(state);
      for (const [id, candidate] of state.candidates) await this.#takeCandidate(state, id, candidate);
    }
    this.appliedRevision = state.revision;
    if (hasNews) this.listener.changed?.();
  }

  async #takeStable(state: State): Promise<void> {
    const { stable, revision } = state;
    const ended = [...this.running.keys()].filter((id) => !this.#wants(id) || this.#isSwitchedBack(id, state));
    const layers = this.#layersExcept(ended);
    const keys = changedKeys(this.#accepted, stable);
    // A refusal stays during the next trial, or a report of that time would claim the held-back keys.
    const refused = this.#refused;

    if (!refused || changedKeys(refused.stable, stable).length > 0) {
      const lastStable = refused?.stable ?? this.#accepted;
      const previous = this.lastChange;
      // It is set first, because a callback may call `reject`.
      if (keys.length > 0) this.lastChange = { keys };
      const configs = overlay(stable, layers);
      const reasons = await (keys.length > 0
        ? this.bindings.attempt(configs, revision)
        : this.bindings.restore(configs, revision));
      if (reasons.size === 0) {
        this.#refused = undefined;
        this.#accept(state, layers);
      } else {
        this.lastChange = previous;
        this.#refused = { stable, revision, reasons };
        this.log.warn(`rejected revision ${revision}: ${[...reasons.values()].join('; ')}`);
        this.#save();
      }
      if (refused || this.#refused) this.#announceFlags(lastStable, stable);
    }
    if (this.#refused && ended.length > 0) {
      await this.bindings.restore(overlay(this.#accepted, layers), this.#acceptedRevision);
    }
    for (const id of ended) this.#endCandidate(id, stable);
  }

  /** Whether a running candidate has become stable, and its guard offers other documents under the same id. */
  #isSwitchedBack(id: number, { stable, candidates }: State): boolean {
    const running = this.running.get(id)?.changes;
    const offered = candidates.get(id)?.changes;
    return !!running && !!offered && includes(stable, running) && changedKeys(running, offered).length > 0;
  }

  #endCandidate(id: number, stable: Configs): void {
    const changes = this.running.get(id)?.changes;
    this.running.delete(id);
    if (changes && includes(stable, changes)) this.routes.history.removeCandidate(id);
    else this.routes.abortCandidate(id, performance.now());
  }

  /** A candidate of the previous process may have ended before this one began. Its end was a change. */
  #forgetInheritedCandidates({ candidates }: State): void {
    for (const id of this.routes.history.candidates.keys()) {
      if (candidates.has(id)) continue;
      this.routes.history.removeCandidate(id);
      this.routes.noteChange([], performance.now());
    }
  }

  /** The first stable configs are no change, and neither is a candidate that the previous process ran. */
  #noteSwap(before: Configs, keys: string[]): void {
    const id = this.#candidateOnTrial;
    const isInherited = id !== undefined && !this.running.has(id) && this.routes.history.candidates.has(id);
    if (this.appliedRevision === undefined || isInherited) return;
    this.routes.noteChange(flagsAmong(keys, before, this.bindings.configs), performance.now());
  }

  async #takeCandidate(state: State, id: number, { changes }: Candidate): Promise<void> {
    const running = this.running.get(id);
    if (!this.#wants(id) || (running && changedKeys(running.changes, changes).length === 0)) return;
    this.pending.add(id);
    await this.listener.announce?.();
    if (this.#wants(id)) {
      const layers = [...this.#layersExcept([id]), changes];
      this.#candidateOnTrial = id;
      const [reason] = (await this.bindings.attempt(overlay(state.stable, layers), state.revision)).values();
      this.#candidateOnTrial = undefined;
      if (reason === undefined) {
        const takenAt = performance.now();
        this.running.set(id, { changes, takenAt });
        this.routes.takeCandidate(id, flagsAmong(changes.keys(), state.stable, changes), takenAt);
        this.#accept(state, layers);
      } else {
        this.rejectCandidate(id, reason);
      }
    }
    this.pending.delete(id);
  }

  /** A stable config beneath a candidate was not tried, so its accepted predecessor stays. */
  #accept({ stable, errors, revision }: State, layers: Changes[]): void {
    const previous = this.#accepted;
    const untried = layers.map((layer) => new Map([...layer.keys()].map((key) => [key, previous.get(key)])));
    this.#accepted = overlay(stable, untried);
    this.#acceptedRevision = revision;
    this.#acceptedErrors = errors;
    this.#save();
  }

  /** The cache gets the newest flags, so that a killed one stays off after a start during an outage. */
  #save(): void {
    if (this.#isClosed) return;
    const stable = this.#refused ? overlay(this.#accepted, [this.#newerFlags()]) : this.#accepted;
    const revision = this.#acceptedRevision;
    const state = {
      stable,
      errors: this.#acceptedErrors,
      revision,
      flagsRevision: this.#refused?.revision ?? revision,
    };
    this.listener.accepted?.(state, this.bindings.boundKeysIn(stable));
  }

  /** The changes of unbound flags among the refused stable configs. */
  #newerFlags(): Changes {
    const stable = this.#refused?.stable ?? this.#accepted;
    const keys = changedKeys(this.#accepted, stable).filter(
      (key) => this.#isStableFlag(key) && !this.bindings.isBound(key),
    );
    return new Map(keys.map((key) => [key, stable.get(key)]));
  }

  #isStableFlag(key: string): boolean {
    const config = this.#refused?.stable.get(key) ?? this.#accepted.get(key);
    return config?.isFlag === true && this.#candidateOf(key) === undefined;
  }

  #announceFlags(before: Configs, after: Configs): void {
    const keys = flagsAmong(changedKeys(before, after), before, after);
    if (keys.length === 0) return;
    this.routes.noteChange(keys, performance.now());
    for (const observer of this.bindings.observers) observer(keys);
  }

  #wants(id: number): boolean {
    const isOffered = this.#takesCandidates && this.#state.candidates.has(id);
    return isOffered && !this.rejectedCandidates.has(id) && !this.#isClosed;
  }

  #layersExcept(ids: number[]): Changes[] {
    return [...this.running].filter(([id]) => !ids.includes(id)).map(([, { changes }]) => changes);
  }

  #candidateOf(key: string): number | undefined {
    for (const [id, { changes }] of this.running) if (changes.has(key)) return id;
    return undefined;
  }
}
