/** Sends the reports of an instance, one at a time: after each change, when the server asks, and a goodbye. */

import { randomUUID } from 'node:crypto';
import { type Log, messageOf } from './log.js';
import type { Report } from './report.js';
import { SDK, type Settings } from './settings.js';
import { atMost, backoffMs, patient, SerialTask, within } from './time.js';
import { readBody, Refusal, type Transport } from './transport.js';

const INTERVAL_MS = 15_000;
const INTERVAL_MIN_MS = 100;
const REPORT_MS = patient(5000);
const CHECK_WAIT_MS = 1000;
const LAST_REPORT_MS = patient(1000);
export const CLOSE_MS = patient(1900);

export interface ReportSource {
  readonly instanceId: string;
  report(): Report;
  checkHealth(): Promise<void> | undefined;
}

export class Reporter {
  readonly #bootId = randomUUID();
  readonly #task = new SerialTask(() => this.#send());
  /** The nodes in the order in which they are tried. It is empty until the stream has a state. */
  #nodes: string[] = [];
  #request: AbortController | undefined;
  #apiKey: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #failures = 0;
  #isClosed = false;

  constructor(
    private readonly settings: Settings,
    private readonly transport: Transport,
    private readonly log: Log,
    private readonly source: ReportSource,
  ) {}

  /** Resolves after an attempt to send what is true now. */
  report(): Promise<void> {
    return this.#task.request();
  }

  /** Follows the stream, which may have left a node that hangs. */
  moveTo(node: string): void {
    if (node !== this.#nodes[0]) this.#request?.abort();
    if (this.#request) void this.report();
    this.#nodes = [node, ...this.settings.servers.filter((other) => other !== node)];
  }

  async close(): Promise<void> {
    const deadline = performance.now() + CLOSE_MS;
    // A report that is waiting may have the rejection for which the application exits.
    await atMost(LAST_REPORT_MS, this.#task.done());
    this.#isClosed = true;
    clearTimeout(this.#timer);
    if (!this.#request) return;
    this.#request.abort();
    const nodes = this.#nodes;
    for (const node of nodes) {
      const leftMs = deadline - performance.now();
      if (await this.#sayGoodbye(node, node === nodes.at(-1) ? leftMs : leftMs / 2)) return;
    }
  }

  async #send(): Promise<void> {
    const nodes = this.#nodes;
    const [node] = nodes;
    if (!node || this.#isClosed) return;
    clearTimeout(this.#timer);
    const request = (this.#request = new AbortController());
    // Each API key has its own instances, so the one of a replaced key would count as lost.
    if (this.#apiKey && this.#apiKey !== this.transport.apiKey) await this.#sayGoodbye(node, CLOSE_MS);
    this.#apiKey = this.transport.apiKey;
    try {
      const afterMs = await within(REPORT_MS, () => this.#put(node, request.signal));
      this.#failures = 0;
      this.log.resolve('report');
      this.#schedule(
        afterMs < INTERVAL_MS ? Math.max(afterMs, INTERVAL_MIN_MS) : INTERVAL_MS * (1 - Math.random() / 5),
      );
    } catch (error) {
      request.abort();
      const refusal = error instanceof Refusal ? error : undefined;
      if (refusal?.retry === 'never') {
        this.log.warnOnce('report', `cannot report, and takes no part in rollouts: ${messageOf(error)}`);
        this.#schedule(INTERVAL_MS);
        return;
      }
      if (nodes === this.#nodes && refusal?.retry !== 'later') this.#nodes = [...nodes.slice(1), node];
      this.#schedule((refusal?.retryAfterMs ?? 0) + backoffMs(this.#failures++));
    }
  }

  /** Returns the time after which the node wants the next report. */
  async #put(node: string, signal: AbortSignal): Promise<number> {
    const { labels, keys, prefixes, consumers } = this.settings;
    const body = { boot_id: this.#bootId, sdk: SDK, labels, keys, prefixes, consumers, ...this.source.report() };
    const response = await this.transport.send(node, `instances/${this.source.instanceId}`, {
      method: 'PUT',
      body,
      signal,
    });
    await readBody(response);
    if (response.statusCode !== 204) throw new Refusal(response, {});
    return Number(response.headers['guardian-report-after-ms'] ?? INTERVAL_MS);
  }

  #schedule(ms: number): void {
    if (this.#isClosed) return;
    const report = () => atMost(CHECK_WAIT_MS, this.source.checkHealth()).then(() => this.report());
    this.#timer = setTimeout(() => void report(), ms).unref();
  }

  /** Returns false if another node should be tried. */
  async #sayGoodbye(node: string, limitMs: number): Promise<boolean> {
    const path = `instances/${this.source.instanceId}?boot_id=${this.#bootId}`;
    const headers: Record<string, string> = this.#apiKey ? { Authorization: `Bearer ${this.#apiKey}` } : {};
    try {
      await within(limitMs, (signal) =>
        this.transport.send(node, path, { method: 'DELETE', headers, signal }).then(readBody),
      );
      return true;
    } catch (error) {
      return error instanceof Refusal && error.retry === 'never';
    }
  }
}
