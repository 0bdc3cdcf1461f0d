/** Counts HTTP requests and their outcomes. It does not touch bodies or sockets, so streams and upgrades work. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerResponse, ServerHttp2Stream } from 'node:http2';
import type { Server, Socket } from 'node:net';
import { CallTimer, FAILURE, isProbeAgent, type Meters, SUCCESS } from './call.js';
import { expressPatternOf, type ExpressRequest } from './express.js';
import { httpStatusOf, isHealthCheck, OK, probePathOf } from './grpc.js';
import { isObject } from './json.js';
import type { Result } from './routes/table.js';

const SWITCHING_PROTOCOLS = 101;
/** NO_ERROR and CANCEL. Node closes streams with these when their response is complete or their connection is lost. */
const BLAMELESS_HTTP2_CODES = [0, 8];
const GRPC_STATUS = 'grpc-status';

/** Where a hook leaves the router's pattern on a request. All copies of the package share this symbol. */
export const PATTERN = Symbol.for('guardian-config-sdk.pattern');

export interface MiddlewareOptions {
  /** A response that begins later is bad in the signal `http_slow`. Default: 1000. */
  slowMs?: number | undefined;
}

export type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => unknown) => void;

type Request = Partial<IncomingMessage> & ExpressRequest & { originalUrl?: string; [PATTERN]?: string };

/** A WebSocket library passes its requests through the middleware with a response that it never sends. */
export function isUpgrade(request: Partial<IncomingMessage>): boolean {
  return ('upgrade' in request && request.upgrade === true) || request.method === 'CONNECT';
}

/** Counts one request, once. */
export class RequestTimer extends CallTimer {
  readonly #request: Request;
  readonly #response: ServerResponse;
  /** It is kept, because a router rewrites `url`. */
  readonly #target: string;
  readonly #isGrpc: boolean;
  /** Only in HTTP/1. It is kept, because a pipeline that ends a request takes its socket away. */
  readonly #socket: (Socket & { server?: Server | null }) | undefined;
  /** Only in HTTP/2. */
  readonly #stream: ServerHttp2Stream | undefined;
  #grpcCode: number | undefined;

  constructor(meters: Meters, request: Request, response: ServerResponse, slowMs: number) {
    const { headers } = request;
    const target = request.originalUrl ?? request.url ?? '';
    const isGrpc = headers?.['content-type']?.startsWith('application/grpc') === true;
    super(meters, isProbeAgent(headers?.['user-agent']) || (isGrpc && isHealthCheck(target)), slowMs);
    this.#request = request;
    this.#response = response;
    this.#target = target;
    this.#isGrpc = isGrpc;
    if (request.httpVersionMajor === 1) this.#socket = request.socket;
    else this.#stream = (response as unknown as Partial<Http2ServerResponse>).stream;

    if (response.headersSent) this.#start();
    // The caller may have left during an earlier middleware.
    if (this.#stream?.destroyed ?? response.destroyed) this.#close();
  }

  /** Calls the handler, and throws its exception on. */
  run(handle: () => unknown): unknown {
    this.#listen();
    try {
      const result = this.meters.scope.run(this.variants, handle);
      return result instanceof Promise ? result.catch((error: unknown) => this.#rethrow(error)) : result;
    } catch (error) {
      return this.#rethrow(error);
    }
  }

  /** As `run`, where the server is about to call the handler itself. */
  precedeHandler(): void {
    this.#listen();
    this.meters.scope.enter(this.variants);
  }

  protected countRoute(result: Result): void {
    const { routes } = this.meters;
    const request = this.#request;
    const target = this.#target;
    if (this.isProbe) {
      routes.countProbe(this.#isGrpc ? probePathOf(target) : target, result);
    } else if (this.#isGrpc) {
      routes.countGrpc(target, this.#grpcCode === OK, result);
    } else {
      const pattern = request[PATTERN] ?? expressPatternOf(request, target);
      routes.countRequest(request.method ?? '', target, pattern, result);
    }
  }

  #listen(): void {
    const response = this.#response;
    // There is no event for the start of a response, but `write`, `end` and `flushHeaders` all call this method.
    const writeHead = response.writeHead.bind(response) as (...parameters: unknown[]) => ServerResponse;
    response.writeHead = (...parameters: unknown[]) => {
      const result = writeHead(...parameters);
      this.#start(parameters.at(-1));
      return result;
    };
    response.on('close', () => this.#close());

    if (this.#stream) this.#listenForReset(this.#stream);
    if (this.#isGrpc && !this.#stream) this.#listenForTrailers();
    if (this.variants) this.#keepScopeInEvents();
  }

  /** A caller can reset a stream with any code, so only the side that ends it shows whose fault that is. */
  #listenForReset(stream: ServerHttp2Stream): void {
    // After a caller's reset, this event precedes the destruction. A shutdown destroys the session first.
    stream.once('aborted', () => {
      if (stream.destroyed && stream.session?.destroyed === false) this.finish(FAILURE);
    });
    const close = stream.close.bind(stream);
    stream.close = (code, callback) => {
      if (!stream.closed && !BLAMELESS_HTTP2_CODES.includes(code ?? 0)) this.finish(FAILURE);
      close(code, callback);
    };
  }

  #listenForTrailers(): void {
    const response = this.#response;
    const addTrailers = response.addTrailers.bind(response);
    response.addTrailers = (trailers) => {
      this.#grpcCode ??= grpcCodeIn(trailers);
      addTrailers(trailers);
    };
  }

  /** The events of a request come from its connection, so a handler that waits for the body would lose its scope. */
  #keepScopeInEvents(): void {
    const request = this.#request;
    const emit = request.emit?.bind(request) as ((...parameters: unknown[]) => boolean) | undefined;
    if (emit)
      request.emit = (...parameters: unknown[]) => this.meters.scope.run(this.variants, () => emit(...parameters));
  }

  #start(headers?: unknown): void {
    const response = this.#response;
    if (this.#isGrpc) this.#grpcCode ??= grpcCodeIn(headers) ?? grpcCodeIn(response.getHeaders());
    const status = this.#status();
    if (status === undefined || status === SWITCHING_PROTOCOLS) this.leave();
    else this.startResponse(status);
  }

  #close(): void {
    if (!this.#response.writableEnded) {
      if (this.#wasCutOff()) this.finish(FAILURE);
      else this.leave();
      return;
    }

    if (this.#isGrpc) this.#grpcCode ??= grpcCodeIn(this.#stream?.sentTrailers);
    const status = this.#status();
    if (status === undefined) this.leave();
    else this.finish(status);
  }

  #status(): number | undefined {
    const { statusCode } = this.#response;
    return this.#grpcCode !== undefined && statusCode === SUCCESS ? httpStatusOf(this.#grpcCode) : statusCode;
  }

  /**
   * Express shows a middleware no exception of a later handler. After the response has started, it only destroys the
   * socket. So an end that neither the caller nor the server's shutdown has caused is a failure.
   */
  #wasCutOff(): boolean {
    const socket = this.#socket;
    if (!socket || socket.readableEnded) return false;
    if (socket.errored) return socket.errored === this.#response.errored;
    return socket.server?.listening !== false;
  }

  #rethrow(error: unknown): never {
    this.finish(FAILURE);
    throw error;
  }
}

/** Node takes headers as an object, as a list of pairs, or as one list of names and values. */
function grpcCodeIn(headers: unknown): number | undefined {
  if (!isObject(headers)) return undefined;
  const list: unknown[] = Array.isArray(headers) ? headers : Object.entries(headers);
  const words = (Array.isArray(list[0]) ? list.flat() : list).map(String);
  const at = words.findIndex((word, index) => index % 2 === 0 && word.toLowerCase() === GRPC_STATUS);
  return at < 0 ? undefined : Number(words[at + 1]);
}
