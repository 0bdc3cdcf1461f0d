/** Counts requests and their outcomes. It does not touch bodies or sockets, so streams and upgrades work. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';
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
const SWITCHING_PROTOCOLS = 101;

export interface MiddlewareOptions {
  /** A response that begins later is bad in the signal `http_slow`. Default: 1000. */
  slowMs?: number | undefined;
}

export type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => unknown) => void;

interface Meters {
  readonly work: WorkMeter;
  readonly signals: Signals;
}

/** A WebSocket library passes its requests through the middleware with a response that it never sends. */
export function isUpgrade(request: Partial<IncomingMessage>): boolean {
  return ('upgrade' in request && request.upgrade === true) || request.method === 'CONNECT';
}

/** Counts one request, once. */
export class RequestTimer {
  /** A probe is no work. */
  readonly #work: OpenWork | undefined;
  /** It is kept, because a pipeline that ends a request takes its socket away. */
  readonly #socket: (Socket & { server?: Server }) | undefined;
  /** Known from the start of the response. */
  #outcome: Outcome | undefined;
  #hasEnded = false;

  constructor(
    private readonly meters: Meters,
    request: Partial<IncomingMessage>,
    private readonly response: ServerResponse,
    slowMs: number,
  ) {
    this.#work = PROBE.test(request.headers?.['user-agent'] ?? '') ? undefined : meters.work.begin(slowMs);
    // In HTTP/2, the socket says nothing about one request.
    this.#socket = request.httpVersionMajor === 1 ? request.socket : undefined;
    if (response.headersSent) this.#start(outcomeOf(response));
    // The caller may have left during an earlier middleware.
    if (response.destroyed) this.#close();
  }

  /** Calls the handler, and throws its exception on. */
  run(handle: () => unknown): unknown {
    const { response } = this;
    // There is no event for the start of a response, but `write`, `end` and `flushHeaders` all call this method.
    const writeHead = response.writeHead.bind(response) as (...parameters: unknown[]) => ServerResponse;
    response.writeHead = (...parameters: unknown[]) => {
      const result = writeHead(...parameters);
      if (response.statusCode === SWITCHING_PROTOCOLS) this.#abandon();
      else this.#start(outcomeOf(response));
      return result;
    };
    response.on('close', () => this.#close());

    try {
      const result = handle();
      return result instanceof Promise ? result.catch((error: unknown) => this.#rethrow(error)) : result;
    } catch (error) {
      return this.#rethrow(error);
    }
  }

  #start(outcome: Outcome): void {
    if (this.#outcome || this.#hasEnded) return;
    this.#outcome = outcome;
    if (this.#work) this.meters.work.finish(this.#work, outcome);
    if (outcome === 'failed') this.#end(false);
  }

  #close(): void {
    const { response } = this;
    if (response.writableEnded) this.#start(outcomeOf(response));
    if (this.#hasEnded) return;

    if (response.writableEnded ? response.statusCode >= 500 : this.#wasCutOff()) {
      this.#fail();
    } else if (this.#outcome) {
      this.#end(true);
    } else {
      this.#abandon();
    }
  }

  #abandon(): void {
    this.#hasEnded = true;
    if (this.#work) this.meters.work.abandon(this.#work);
  }

  /**
   * Express shows a middleware no exception of a later handler. After the response has started, it only destroys the
   * socket. So an end that neither the caller nor the server's shutdown has caused is a failure.
   */
  #wasCutOff(): boolean {
    const socket = this.#socket;
    if (!socket || socket.readableEnded) return false;
    if (socket.errored) return socket.errored === this.response.errored;
    return socket.server?.listening !== false;
  }

  #rethrow(error: unknown): never {
    if (!this.#hasEnded) this.#fail();
    throw error;
  }

  #fail(): void {
    if (!this.#outcome) {
      this.#start('failed');
      return;
    }
    if (this.#work) this.meters.work.cutOff();
    this.#end(false);
  }

  #end(ok: boolean): void {
    this.#hasEnded = true;
    if (this.#work || !ok) this.meters.signals.observe('http', ok);
  }
}

function outcomeOf({ statusCode }: ServerResponse): Outcome {
  if (statusCode < 400) return 'good';
  if (statusCode >= 500) return 'failed';
  return statusCode === 429 ? 'throttled' : 'clientError';
}
