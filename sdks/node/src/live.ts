/** The usual link to the cluster: an open stream, reports, and a shutdown or a crash at the end. */

import { Connection } from './connection.js';
import { HealthMonitor } from './health.js';
import type { Instance } from './instance.js';
import { crashOf, hasWorkers, watchProcess } from './lifecycle.js';
import { reportOf } from './report.js';
import { Reporter } from './reporter.js';
import type { GuardianOptions, Settings } from './settings.js';
import type { Slot } from './slot.js';
import type { StreamListener } from './stream.js';
import { atMost, keepAlive, patient } from './time.js';

const ANNOUNCE_MS = patient(1000);

export class LiveConnection extends Connection {
  readonly #reporter: Reporter;
  readonly #stopWatching: () => void;
  #departure: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(
    settings: Settings,
    instance: Instance,
    private readonly slot: Slot,
    health: GuardianOptions['health'],
  ) {
    super(settings, instance, slot.instanceId);
    this.#reporter = new Reporter(settings, this.transport, instance.log, {
      instanceId: slot.instanceId,
      report: () => reportOf(instance, this.health),
      prepareRoutineReport: () => {
        instance.usage.forgetReportedFailures();
        return this.health?.check();
      },
    });
    this.health = health && new HealthMonitor(instance, health, () => void this.#reporter.report());
    instance.listener.announce = () => atMost(ANNOUNCE_MS, this.#reporter.report());
    instance.listener.changed = () => {
      this.health?.checkChange();
      this.#reporter.reportChange();
    };
    this.#stopWatching = watchProcess({
      drained: () => void this.close(),
      exiting: (crash) => this.#reporter.closeBlocking(crash && instance.log.reason(crash)),
      forked: () => this.#becomeSupervisor(),
    });
    if (hasWorkers()) this.#becomeSupervisor();
  }

  refresh(): undefined {
    return undefined;
  }

  override close(): Promise<void> {
    return (this.#closed ??= keepAlive(super.close()));
  }

  protected connect(start: StreamListener): void {
    const listener: StreamListener = {
      connected: (node, reportVersion) => this.#reporter.moveTo(node, reportVersion),
      assembled: (state, reportWithinMs) => this.#reporter.delay.noteState(state, reportWithinMs),
      state: (state) => {
        void this.deliver(state);
        start.state(state);
      },
      failed: (isFinal) => {
        if (isFinal) this.instance.dropCandidates();
        start.failed(isFinal);
      },
    };
    void this.stream.follow(listener, this.reading.signal);
  }

  protected leave(): Promise<void> {
    return (this.#departure ??= this.#leaveFleet());
  }

  /** The primary of a cluster serves no request, so it would pass any candidate. It keeps getting stable configs. */
  #becomeSupervisor(): void {
    this.stream.dropInstanceId();
    this.instance.dropCandidates();
    void this.leave();
  }

  async #leaveFleet(): Promise<void> {
    const crash = crashOf(process.exitCode);
    this.health?.close();
    await this.#reporter.close(crash && this.instance.log.reason(crash));
    this.#stopWatching();
    this.slot.release();
  }
}
