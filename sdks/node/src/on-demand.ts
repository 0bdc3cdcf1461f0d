/** The link to the cluster for serverless code: nothing runs between uses, and a use of old values renews them. */

import { Connection } from './connection.js';
import type { Instance } from './instance.js';
import type { Settings } from './settings.js';
import type { StreamListener } from './stream.js';
import { keepAlive, within } from './time.js';

export class OnDemandConnection extends Connection {
  /** On the wall clock, because the steady one may stand still while the process is frozen. */
  #checkedAt = 0;
  #renewal: Promise<void> | undefined;
  #isClosed = false;

  constructor(
    settings: Settings,
    instance: Instance,
    private readonly maxAgeMs: number,
  ) {
    super(settings, instance);
  }

  override async start(signal?: AbortSignal): Promise<void> {
    await super.start(signal);
    this.reading.abort();
    this.#checkedAt = Date.now();
  }

  refresh(): Promise<void> | undefined {
    const isFresh = Math.abs(Date.now() - this.#checkedAt) < this.maxAgeMs;
    // A callback that asks must not wait for the change of which it is a part.
    if (isFresh || this.#isClosed || this.instance.bindings.isChanging) return undefined;
    return (this.#renewal ??= keepAlive(this.#renew()));
  }

  protected connect(start: StreamListener): void {
    void this.#readOne(start);
  }

  protected leave(): Promise<void> {
    this.#isClosed = true;
    return Promise.resolve();
  }

  /** Tries each node once. */
  async #renew(): Promise<void> {
    const { stream, settings } = this;
    let failures = 0;
    const failed = (isFinal: boolean) => {
      if (isFinal || ++failures === settings.servers.length) this.reading.abort();
    };
    try {
      await within(settings.timeoutMs, () => this.#readOne({ state: () => undefined, failed }));
    } catch {
      this.reading.abort();
      stream.lastError = `${stream.node}: no state in time`;
      this.instance.freshness.noteLoss();
      // After a restore, the nodes may need longer than the timeout to say that they are behind this id.
      stream.lastId = undefined;
    }
    if (stream.lastError) this.instance.log.warnOnce('outage', `keeps its old values: ${stream.lastError}`);
    else await this.deliver(stream.state);
    this.#checkedAt = Date.now();
    this.#renewal = undefined;
  }

  #readOne(listener: StreamListener): Promise<void> {
    const reading = (this.reading = new AbortController());
    const once: StreamListener = {
      ...listener,
      state: (state) => {
        reading.abort();
        listener.state(state);
      },
    };
    return this.stream.follow(once, reading.signal);
  }
}
