/**
 * Calls the application's health function, and decides which change is to blame for a failure
 * (docs/development/rollout-rules.md#health-checks).
 */

import type { Instance, RunningCandidate } from './instance.js';
import { messageOf } from './log.js';
import type { GuardianOptions } from './settings.js';
import { SerialTask } from './task.js';
import { APPLICATION_MS, within } from './time.js';

const INTERVAL_MS = 1000;
const START_MS = 60_000;
/** How long checks may go on failing after a candidate was rejected, before the next one is blamed. */
const RECOVERY_MS = 5000;

export class HealthMonitor {
  condition: { state: 'starting' | 'ok' | 'failing'; reason?: string } = { state: 'starting' };
  /** The start of the last successful check that began with each candidate. */
  readonly provenAt = new WeakMap<RunningCandidate, number>();
  /** The stable change with which the application has not become healthy. */
  blamedChange: Instance['lastChange'] | undefined;
  #provenChange: Instance['lastChange'] | undefined;
  /** The candidates that a healthy application has got. */
  readonly #suspects = new WeakSet<RunningCandidate>();
  #graceUntil = performance.now() + START_MS;
  #checkedGeneration: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  readonly #task: SerialTask;

  constructor(
    private readonly instance: Instance,
    private readonly health: NonNullable<GuardianOptions['health']>,
    private readonly onNews: () => void,
  ) {
    this.#task = new SerialTask('guardian-health', instance.log, () => this.#run());
  }

  check(): Promise<void> {
    return this.#task.request();
  }

  /** Checks at once if the application has seen a change since the last check began. */
  checkChange(): void {
    if (this.#checkedGeneration !== this.instance.bindings.generation) void this.check();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  async #run(): Promise<void> {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.check(), INTERVAL_MS).unref();
    const { bindings, running, lastChange, log } = this.instance;
    const { generation, isChanging } = bindings;
    const change = this.instance.isTryingStable ? this.#provenChange : lastChange;
    const candidates = [...running.values()];
    const began = performance.now();
    const before = this.condition;
    this.#checkedGeneration = generation;
    try {
      const { health } = this;
      const result = await within(APPLICATION_MS, (signal) => health({ signal }));
      if (result === false) throw new Error('the health function returned false');
      if (candidates.some((candidate) => !this.provenAt.has(candidate))) this.onNews();
      for (const candidate of candidates) this.provenAt.set(candidate, began);
      this.condition = { state: 'ok' };
      this.blamedChange = undefined;
      this.#provenChange = change;
      this.#graceUntil = 0;
    } catch (error) {
      // If the values changed meanwhile, only the next check can say which are to blame.
      if (!isChanging && generation === bindings.generation) this.#fail(log.reason(messageOf(error)), change);
    }
    if (before.state !== this.condition.state || !before.reason !== !this.condition.reason) this.onNews();
  }

  #fail(reason: string, change: Instance['lastChange'] | undefined): void {
    if (this.#isClosed || performance.now() < this.#graceUntil) {
      this.condition = { ...this.condition, reason };
      return;
    }

    // A change is not blamed for a failure that began before it.
    const running = [...this.instance.running];
    const wasHealthy = this.condition.state === 'ok';
    if (wasHealthy) for (const [, candidate] of running) this.#suspects.add(candidate);
    if (wasHealthy && change !== this.#provenChange) this.blamedChange = change;

    const id = running.findLast(([, candidate]) => this.#isToBlame(candidate))?.[0];
    if (id === undefined) {
      this.condition = { state: 'failing', reason };
      return;
    }

    // `failing` would count against the rollouts of the other candidates too.
    this.condition = { state: running.length > 1 ? 'starting' : 'failing', reason };
    this.blamedChange = undefined;
    this.#graceUntil = performance.now() + RECOVERY_MS;
    this.instance.rejectCandidate(id, reason);
  }

  #isToBlame(candidate: RunningCandidate): boolean {
    // A stable change that has passed no check is a likelier cause than a candidate that has passed one.
    const isExcused = this.blamedChange !== undefined && this.provenAt.has(candidate);
    return this.#suspects.has(candidate) && !isExcused;
  }
}
