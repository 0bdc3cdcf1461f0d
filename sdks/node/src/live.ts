/** The usual link to the cluster: an open stream, reports, and a goodbye when the process runs out of work. */

import { Connection } from './connection.js';
import { HealthMonitor } from './health.js';
import type { Instance } from './instance.js';
import { reportOf } from './report.js';
import { Reporter } from './reporter.js';
import type { GuardianOptions, Settings } from './settings.js';
import type { Slot } from './slot.js';
import type { StreamListener } from './stream.js';
import { atMost, keepAlive, patient } from './time.js';

const ANNOUNCE_MS = patient(1000);

/** All clients share one listener, because Node warns of more than ten. */
const connections = new Set<LiveConnection>();

function closeAll(): void {
  for (const connection of connections) void connection.close();
}

export class LiveConnection extends Connection {
  readonly #reporter: Reporter;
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
      checkHealth: () => this.health?.check(),
    });
    this.health = health && new HealthMonitor(instance, health, () => void this.#reporter.report());
    instance.listener.announce = () => atMost(ANNOUNCE_MS, this.#reporter.report());
    instance.listener.changed = () => {
      this.health?.checkChange();
      void this.#reporter.report();
    };
    if (connections.add(this).size === 1) process.on('beforeExit', closeAll);
  }

  refresh(): undefined {
    return undefined;
  }

  override close(): Promise<void> {
    return (this.#closed ??= keepAlive(super.close()));
  }

  protected connect(start: StreamListener): void {
    const listener: StreamListener = {
      connected: (node) => this.#reporter.moveTo(node),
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

  protected async leave(): Promise<void> {
    connections.delete(this);
    if (connections.size === 0) process.off('beforeExit', closeAll);
    this.health?.close();
    await this.#reporter.close();
    this.slot.release();
  }
}
