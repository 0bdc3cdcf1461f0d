/** Sends the reports of an instance, one at a time: after each change, when the server asks, and at shutdown. */

import { randomUUID } from 'node:crypto';
import { type Log, messageOf } from './log.js';
import { eventCount, type Report } from './report.js';
import { ReportDelay } from './report-delay.js';
import { askedIn, type RouteRequest } from './routes/listing.js';
import { SDK, type Settings } from './settings.js';
import { SerialTask } from './task.js';
import { atMost, backoffMs, patient, within } from './time.js';
import { readBody, Refusal, type Transport } from './transport.js';
import type { DueKeys, UsedKeys } from './used-keys.js';

const INTERVAL_MS = 15_000;
const INTERVAL_MIN_MS = 100;
const REPORT_MS = patient(5000);
const CHECK_WAIT_MS = 1000;
const LAST_REPORT_MS = patient(1000);
/** It says that the client names its used keys. */
const REPORT_HEADERS = { 'Guardian-Report-Version': '3' };
export const CLOSE_MS = patient(1900);

export interface ReportSource {
  readonly instanceId: string;
  readonly usedKeys: UsedKeys;
  report(): Report;
  /** Called before each report that is due by time, and not because of a change. */
  prepareRoutineReport(): Promise<void> | undefined;
  /** A node has accepted or refused a report. The next one should list these routes. */
  answered(request: RouteRequest): void;
}

export class Reporter {
  readonly delay = new ReportDelay();
  readonly #bootId = randomUUID();
  readonly #task: SerialTask;
  /** The nodes in the order in which they are tried. It is empty until the stream has a state. */
  #nodes: string[] = [];
  #request: AbortController | undefined;
  #apiKey: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #wait: { readonly endsAt: number; readonly timer: NodeJS.Timeout } | undefined;
  #isUrgent = false;
  #failures = 0;
  #reportedEvents = 0;
  #crash: string | undefined;
  #isClosing = false;
  #isClosed = false;

  constructor(
    private readonly settings: Settings,
    private readonly transport: Transport,
    private readonly log: Log,
    private readonly source: ReportSource,
  ) {
    this.#task = new SerialTask('guardian-reports', log, () => this.#sendOrWait());
  }

  /** Resolves after an attempt to send what is true now. */
  report(): Promise<void> {
    this.#isUrgent = true;
    return this.#task.request();
  }

  /** Reports at once, unless `delay` allows a wait. */
  reportChange(): void {
    void this.#task.request();
  }

  /** Follows the stream, which may have left a node that hangs. */
  moveTo(node: string): void {
    // Even at the same URL, the node may have restarted or be another one.
    this.source.usedKeys.repeat();
    if (node !== this.#nodes[0]) this.#request?.abort();
    if (this.#request) void this.report();
    this.#nodes = [node, ...this.settings.servers.filter((other) => other !== node)];
  }

  /** With the reason of a crash, the last report has it, and no shutdown report follows. */
  async close(crash: string | undefined): Promise<void> {
    const deadline = performance.now() + CLOSE_MS;
    this.#isClosing = true;
    this.#crash = crash;
    if (this.#needsLastReport()) void this.report();
    // A report that is waiting may have the rejection for which the application exits.
    await atMost(LAST_REPORT_MS, this.#task.done());
    this.#isClosed = true;
    this.#clearTimers();
    if (!this.#request) return;
    this.#request.abort();
    if (crash) return;

    const nodes = this.#nodes;
    for (const node of nodes) {
      const leftMs = deadline - performance.now();
      if (await this.#reportShutdown(node, node === nodes.at(-1) ? leftMs : leftMs / 2)) return;
    }
  }

  /** Does what `close` does, without the event loop. A shutdown that has begun cleanly does not become a crash. */
  closeBlocking(crash: string | undefined): void {
    const deadline = performance.now() + CLOSE_MS;
    if (!this.#isClosing) this.#crash = crash;
    this.#isClosing = true;
    if (!this.#isClosed && this.#needsLastReport()) {
      const reportDeadline = this.#crash ? deadline : performance.now() + LAST_REPORT_MS;
      for (const node of this.#nodes) if (this.#putBlocking(node, reportDeadline) === 204) break;
    }
    if (this.#crash) return;

    const call = { method: 'DELETE', headers: this.#ownerHeaders() } as const;
    for (const node of this.#nodes) {
      if (this.transport.sendBlocking(node, this.#shutdownPath(), call, deadline) === 204) break;
    }
  }

  #needsLastReport(): boolean {
    if (this.#crash !== undefined || this.#dueKeys()) return true;
    const report = this.source.report();
    return eventCount(report) > this.#reportedEvents || this.delay.withholds(report);
  }

  #dueKeys(): DueKeys | undefined {
    const due = this.source.usedKeys.due();
    return due.keys.length > 0 ? due : undefined;
  }

  async #sendOrWait(): Promise<void> {
    const waitMs = this.#isUrgent || this.#isClosing ? 0 : this.delay.allowedFor(this.source.report());
    if (waitMs === 0) return this.#send();
    const endsAt = performance.now() + waitMs;
    if (this.#wait && this.#wait.endsAt <= endsAt) return;
    clearTimeout(this.#wait?.timer);
    this.#wait = { endsAt, timer: setTimeout(() => void this.report(), waitMs).unref() };
  }

  #clearTimers(): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#wait?.timer);
    this.#wait = undefined;
  }

  async #send(): Promise<void> {
    const nodes = this.#nodes;
    const [node] = nodes;
    if (!node || this.#isClosed) return;
    this.#clearTimers();
    this.#isUrgent = false;
    this.delay.beginReport();
    const request = (this.#request = new AbortController());
    // Each API key has its own instances, so the one of a replaced key would count as lost.
    if (this.#apiKey && this.#apiKey !== this.transport.apiKey) await this.#reportShutdown(node, CLOSE_MS);
    this.#apiKey = this.transport.apiKey;
    const report = this.source.report();
    try {
      const afterMs = await within(REPORT_MS, () => this.#put(node, report, request.signal));
      this.#failures = 0;
      this.log.resolve('report');
      this.#schedule(
        afterMs < INTERVAL_MS ? Math.max(afterMs, INTERVAL_MIN_MS) : INTERVAL_MS * (1 - Math.random() / 5),
      );
    } catch (error) {
      request.abort();
      this.source.usedKeys.repeat();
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
  async #put(node: string, report: Report, signal: AbortSignal): Promise<number> {
    try {
      const due = this.#dueKeys();
      const call = { method: 'PUT', headers: REPORT_HEADERS, body: this.#body(report, due), signal } as const;
      const response = await this.transport.send(node, this.#path(), call);
      await readBody(response);
      if (response.statusCode !== 204) throw new Refusal(response, {});

      const listsAll = response.headers['guardian-all-routes'] === 'true';
      this.source.answered({ asked: askedIn(response.headers['guardian-routes']), listsAll });
      this.#reportedEvents = eventCount(report);
      this.delay.accepted = report;
      due?.markNamed();
      return due?.overflows ? 0 : Number(response.headers['guardian-report-after-ms'] ?? INTERVAL_MS);
    } catch (error) {
      // A proxy's refusal has no `retry`.
      if (error instanceof Refusal && error.retry !== undefined) this.source.answered({ asked: [], listsAll: false });
      throw error;
    }
  }

  #putBlocking(node: string, deadline: number): number | undefined {
    const body = this.#body(this.source.report(), this.#dueKeys());
    const call = { method: 'PUT', headers: { ...this.#ownerHeaders(), ...REPORT_HEADERS }, body } as const;
    const status = this.transport.sendBlocking(node, this.#path(), call, deadline);
    if (status !== 204) this.source.usedKeys.repeat();
    return status;
  }

  #body(report: Report, due: DueKeys | undefined): object {
    const { labels, keys, prefixes, consumers } = this.settings;
    const selection = Object.entries({ keys, prefixes, consumers }).filter(([, items]) => items.length > 0);
    const fields = { ...report, crash: this.#crash };
    const used = { used: due?.keys, uses_more: (this.#isClosing && due?.overflows) || undefined };
    return { boot_id: this.#bootId, sdk: SDK, labels, ...Object.fromEntries(selection), ...fields, ...used };
  }

  #path(): string {
    return `instances/${this.source.instanceId}`;
  }

  #shutdownPath(): string {
    return `${this.#path()}?boot_id=${this.#bootId}`;
  }

  /** Names the API key under which the instance has reported, which may have been replaced since. */
  #ownerHeaders(): Record<string, string> {
    return this.#apiKey ? { Authorization: `Bearer ${this.#apiKey}` } : {};
  }

  #schedule(ms: number): void {
    if (this.#isClosed) return;
    const report = () => atMost(CHECK_WAIT_MS, this.source.prepareRoutineReport()).then(() => this.report());
    this.#timer = setTimeout(() => void report(), ms).unref();
  }

  /** Returns false if another node should be tried. */
  async #reportShutdown(node: string, limitMs: number): Promise<boolean> {
    const path = this.#shutdownPath();
    const headers = this.#ownerHeaders();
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
