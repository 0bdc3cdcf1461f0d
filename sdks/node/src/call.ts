/** Counts one request, gRPC call or job: as work, in the signals, and under its route. */

import { performance } from 'node:perf_hooks';
import type { VariantScope } from './routes/scope.js';
import type { Result, RouteTable, Variants } from './routes/table.js';
import type { Signals } from './signals.js';
import type { OpenWork, Outcome, WorkMeter } from './work.js';

/** How the `User-Agent` of well-known probes and scrapers begins. Their requests would prove an idle instance. */
const PROBE_AGENTS = [
  'kube-probe/',
  'Prometheus/',
  'ELB-HealthChecker/',
  'GoogleHC/',
  'Consul Health Check',
  'Envoy/HC',
  'Amazon-Route53-Health-Check-Service',
  'Blackbox Exporter/',
  'Blackbox-Exporter/',
  'vm_promscrape',
  'Datadog Agent/',
  'guardian-health/',
];
const PROBE = new RegExp(`^(?:${PROBE_AGENTS.join('|')})`);

export const SUCCESS = 200;
export const FAILURE = 500;

export interface Meters {
  readonly work: WorkMeter;
  readonly signals: Signals;
  readonly routes: RouteTable;
  readonly scope: VariantScope;
}

export function isProbeAgent(userAgent = ''): boolean {
  return PROBE.test(userAgent);
}

export async function timeJob<T>(meters: Meters, name: string, run: () => T | PromiseLike<T>): Promise<T> {
  meters.work.isUsed = true;
  const work = meters.work.begin();
  const variants = meters.scope.open(work.beganAt);
  let status = FAILURE;
  try {
    const result = await meters.scope.run(variants, run);
    status = SUCCESS;
    return result;
  } finally {
    const bucket = meters.work.finish(work, outcomeOf(status));
    meters.signals.observe('job', status === SUCCESS);
    meters.routes.countJob(name, { status, bucket, variants, endedAt: performance.now() });
  }
}

/** Counts a call that has a response, once. Every status is one of HTTP. */
export abstract class CallTimer {
  protected readonly variants: Variants | undefined;
  /** A probe is no work. */
  readonly #work: OpenWork | undefined;
  /** Known from the start of the response. */
  #status: number | undefined;
  #bucket: number | undefined;
  #hasEnded = false;

  constructor(
    protected readonly meters: Meters,
    protected readonly isProbe: boolean,
    slowMs: number,
  ) {
    this.#work = isProbe ? undefined : meters.work.begin(slowMs);
    this.variants = meters.scope.open(this.#work?.beganAt ?? performance.now());
  }

  protected abstract countRoute(result: Result): void;

  protected startResponse(status: number): void {
    if (this.#status !== undefined || this.#hasEnded) return;
    this.#status = status;
    if (this.#work) this.#bucket = this.meters.work.finish(this.#work, outcomeOf(status));
    if (status >= FAILURE) this.#end(status);
  }

  /** The work is counted by the start of a response, so a later status changes it only if it is a failure. */
  protected finish(status: number): void {
    this.startResponse(status);
    if (this.#hasEnded) return;
    if (this.#work && status >= FAILURE) this.meters.work.cutOff();
    this.#end(status);
  }

  /** Ends the call by the start of its response. Without one, the caller has left, and there is no result. */
  protected leave(): void {
    if (this.#hasEnded) return;
    if (this.#status !== undefined) {
      this.#end(this.#status);
      return;
    }
    this.#hasEnded = true;
    if (this.#work) this.meters.work.abandon(this.#work);
  }

  #end(status: number): void {
    this.#hasEnded = true;
    if (this.#work || status >= FAILURE) this.meters.signals.observe('http', status < FAILURE);
    this.countRoute({ status, bucket: this.#bucket, variants: this.variants, endedAt: performance.now() });
  }
}

function outcomeOf(status: number): Outcome {
  if (status < 400) return 'good';
  if (status >= FAILURE) return 'failed';
  return status === 429 ? 'throttled' : 'clientError';
}
