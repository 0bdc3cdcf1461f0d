/** The usual link to the cluster: an open stream, reports, and a shutdown or a crash at the end. */

import { Connection } from './connection.js';
import { HealthMonitor } from './health.js';
import type { Instance } from './instance.js';
import { IsolationGuard } from './isolation.js';
import { crashOf, hasWorkers, watchProcess } from './lifecycle.js';
import { reportOf } from './report.js';
import { Reporter } from './reporter.js';
import { RouteFile } from './routes/file.js';
import type { GuardianOptions, Settings } from './settings.js';
import type { Slot } from './slot.js';
import type { StreamListener } from './stream.js';
import { atMost, keepAlive, patient, within } from './time.js';

const ANNOUNCE_MS = patient(1000);
const CACHE_RETRY_MS = 15_000;
const ROUTE_FILE_READ_MS = patient(1000);
/** Longer than the shutdown of another client can keep the process alive. */
const RESUME_MS = 2000;
const RESUMED =
  'the process goes on after its event loop was empty, so the client has left the fleet and gets only stable ' +
  'configs. In serverless code, set the option maxAgeMs';

export class LiveConnection extends Connection {
  readonly #reporter: Reporter;
  readonly #isolation: IsolationGuard;
  readonly #routeFile: RouteFile;
  readonly #stopWatching: () => void;
  readonly #cacheTimer = setInterval(() => void this.cache.flush(), CACHE_RETRY_MS).unref();
  #departure: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(
    settings: Settings,
    instance: Instance,
    private readonly slot: Slot,
    health: GuardianOptions['health'],
  ) {
    super(settings, instance, slot.instanceId);
    this.#isolation = new IsolationGuard(instance);
    this.#routeFile = new RouteFile(settings, slot.instanceId, instance.log);
    this.#reporter = new Reporter(settings, this.transport, instance.log, {
      instanceId: slot.instanceId,
      usedKeys: instance.usedKeys,
      report: () => reportOf(instance, this.health),
      prepareRoutineReport: () => {
        instance.usage.forgetReportedFailures();
        return this.health?.check();
      },
      answered: ({ asked, listsAll }) => {
        instance.routes.asked = asked;
        instance.routes.listsAll = listsAll;
        this.#isolation.noteContact();
      },
    });
    this.health = health && new HealthMonitor(instance, health, () => void this.#reporter.report());
    instance.listener.announce = () => atMost(ANNOUNCE_MS, this.#reporter.report());
    instance.listener.changed = () => {
      this.#isolation.noteCandidates();
      this.health?.checkChange();
      this.#reporter.reportChange();
    };
    this.#stopWatching = watchProcess({
      drained: () => void this.#prepareExit(),
      exiting: (crash) => {
        if (!crash) this.#saveRoutes();
        this.#reporter.closeBlocking(crash && instance.log.reason(crash));
      },
      forked: () => this.#becomeReader(),
    });
    if (hasWorkers()) this.#becomeReader();
  }

  override async start(signal?: AbortSignal): Promise<void> {
    // A client that has freed its slot would take the file of the next owner.
    if (!this.#departure) {
      const saved = await within(ROUTE_FILE_READ_MS, () => this.#routeFile.take()).catch(() => undefined);
      if (saved) this.instance.routes.restore(saved);
    }
    await super.start(signal);
  }

  refresh(): undefined {
    return undefined;
  }

  override close(): Promise<void> {
    clearInterval(this.#cacheTimer);
    return (this.#closed ??= keepAlive(super.close()));
  }

  protected connect(start: StreamListener): void {
    const listener: StreamListener = {
      connected: (node) => this.#reporter.moveTo(node),
      assembled: (state, reportWithinMs) => this.#reporter.delay.noteState(state, reportWithinMs),
      state: (state) => {
        this.#isolation.noteContact();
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

  /** An empty event loop need not be the end: a serverless runtime may wait for one, and then take the next call. */
  async #prepareExit(): Promise<void> {
    if (this.#departure) return;
    this.reading.abort();
    void this.cache.flush();
    await keepAlive(this.leave());
    setTimeout(() => this.#resume(), RESUME_MS).unref();
  }

  /** The client does not join the fleet again, because each new shutdown would delay the exit once more. */
  #resume(): void {
    if (this.#closed) return;
    this.instance.log.warn(RESUMED);
    this.#becomeReader();
    this.reading = new AbortController();
    this.connect({ state: () => undefined, failed: () => undefined });
  }

  /** Gets only stable configs from now on. The primary of a cluster serves no request, and would pass any candidate. */
  #becomeReader(): void {
    this.stream.dropInstanceId();
    this.instance.dropCandidates();
    void this.leave();
  }

  async #leaveFleet(): Promise<void> {
    const crash = crashOf(process.exitCode);
    this.health?.close();
    this.#isolation.close();
    const { log } = this.instance;
    await this.#reporter
      .close(crash && log.reason(crash))
      .catch((error: unknown) => log.noteFault('guardian-shutdown', error));
    this.#stopWatching();
    if (!crash) this.#saveRoutes();
    this.slot.release();
  }

  #saveRoutes(): void {
    const { routes } = this.instance;
    if (!routes.isEmpty) this.#routeFile.save(routes.save());
  }
}
