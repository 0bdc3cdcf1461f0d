/** The link to the cluster for serverless code: nothing runs between uses, and a use of old values renews them. */

import { Connection, USED_AFTER_CLOSE } from './connection.js';
import type { Instance } from './instance.js';
import type { Settings } from './settings.js';
import type { StreamListener } from './stream.js';
import { DeadlineError, keepAlive, patient, SilenceTimer, within } from './time.js';

const TASK = 'guardian-refresh';
/** A use has good values, so it waits only briefly for better ones. */
const SILENCE_MS = patient(1000);
const PAUSE_MS = 30_000;
const PAUSE_MAX_MS = 120_000;

export class OnDemandConnection extends Connection {
  /** On the wall clock, because the steady one may stand still while the process is frozen. */
  #checkedAt = 0;
  /** How long after `#checkedAt` no use asks a node. */
  #validMs: number;
  /** The attempts that have ended at a deadline since the last success. */
  #timeouts = 0;
  #renewal: Promise<void> | undefined;
  #isClosed = false;

  constructor(
    settings: Settings,
    instance: Instance,
    private readonly maxAgeMs: number,
  ) {
    super(settings, instance);
    this.#validMs = maxAgeMs;
  }

  override async start(signal?: AbortSignal): Promise<void> {
    await super.start(signal);
    this.reading.abort();
    this.#checkedAt = Date.now();
  }

  refresh(): Promise<void> | undefined {
    if (Math.abs(Date.now() - this.#checkedAt) < this.#validMs) return undefined;
    if (this.#isClosed) this.instance.log.warnOnce('closed', USED_AFTER_CLOSE);
    // A callback that asks must not wait for the change of which it is a part.
    if (this.#isClosed || this.instance.bindings.isChanging) return undefined;
    return (this.#renewal ??= keepAlive(this.#renew()));
  }

  protected connect(start: StreamListener): void {
    void this.stream.follow(this.#untilFirstState(start), this.reading.signal);
  }

  protected leave(): Promise<void> {
    this.#isClosed = true;
    return Promise.resolve();
  }

  async #renew(): Promise<void> {
    const { stream, maxAgeMs } = this;
    const { log } = this.instance;
    let validMs = maxAgeMs;
    void this.cache.flush();
    try {
      if (!(await this.#readInTime())) {
        const pauseMs = Math.max(PAUSE_MS, maxAgeMs) * 2 ** this.#timeouts++;
        validMs = Math.max(Math.min(pauseMs, PAUSE_MAX_MS), maxAgeMs);
      }
      if (stream.lastError) {
        log.warnOnce('outage', `keeps its old values: ${stream.lastError}`);
      } else {
        this.#timeouts = 0;
        await this.deliver(stream.state);
      }
      log.resolve(TASK);
    } catch (error) {
      log.noteFault(TASK, error);
    }

    this.#checkedAt = Date.now();
    this.#validMs = validMs;
    this.#renewal = undefined;
  }

  /** Returns false if a node is silent, or the timeout passes. */
  async #readInTime(): Promise<boolean> {
    const { stream } = this;
    const reading = (this.reading = new AbortController());
    const silence = new SilenceTimer(SILENCE_MS);
    const restart = () => silence.restart();
    const listener = this.#untilFirstState({ progressed: restart, state: restart, failed: restart });
    try {
      const read = () => Promise.race([stream.tryEachNode(listener, reading.signal), silence.expiry]);
      await within(this.settings.timeoutMs, read);
      return true;
    } catch (error) {
      reading.abort();
      if (!(error instanceof DeadlineError)) throw error;
      stream.leaveNode(new DeadlineError(`no state in time: ${error.message}`));
      // After a restore, the nodes need longer than this to say that they are behind this id.
      stream.lastId = undefined;
      return false;
    } finally {
      silence.stop();
    }
  }

  #untilFirstState(listener: StreamListener): StreamListener {
    const { reading } = this;
    return {
      ...listener,
      state: (state) => {
        reading.abort();
        listener.state(state);
      },
    };
  }
}
