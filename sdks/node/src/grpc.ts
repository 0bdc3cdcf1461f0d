/** What a gRPC status means, and a server interceptor for `@grpc/grpc-js`, on which the package does not depend. */

import { CallTimer, FAILURE, isProbeAgent, type Meters, SUCCESS } from './call.js';
import type { Result } from './routes/table.js';

export const OK = 0;
const CANCELLED = 1;
const DEADLINE_EXCEEDED = 4;
const RESOURCE_EXHAUSTED = 8;
const UNIMPLEMENTED = 12;
/** UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE and DATA_LOSS. */
const FAILURES = [2, 4, 13, 14, 15];
const HEALTH_SERVICE = '/grpc.health.v1.Health/';
/** It covers the race between the server's timer and a caller that gives up at its deadline. */
const DEADLINE_MARGIN_MS = 20;

interface Method {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

interface Metadata {
  get(name: string): unknown[];
}

interface Listener {
  onReceiveMetadata(metadata: Metadata): void;
  onReceiveMessage(message: unknown): void;
  onReceiveHalfClose(): void;
  onCancel(): void;
}

interface ServerCall {
  start(listener: Listener): void;
  sendStatus(status: { code: number }): void;
  getDeadline(): Date | number;
}

/** It returns the call that it gets. The type of that is open, because the library expects a class of its own. */
export type GrpcInterceptor = <Call>(method: Method, call: ServerCall) => Call;

/** The HTTP status that counts for a gRPC status, or nothing if the caller has left. */
export function httpStatusOf(code: number): number | undefined {
  if (code === OK) return SUCCESS;
  if (code === CANCELLED) return undefined;
  if (code === RESOURCE_EXHAUSTED) return 429;
  if (code === UNIMPLEMENTED) return 404;
  return FAILURES.includes(code) ? FAILURE : 400;
}

export function isHealthCheck(path: string): boolean {
  return path.startsWith(HEALTH_SERVICE);
}

export function probePathOf(path: string): string {
  return isHealthCheck(path) ? `${HEALTH_SERVICE}Check` : path;
}

/**
 * Changes the call in place. A wrapper would miss the statuses that the library sends by itself, such as that for a
 * deadline or for a response that it cannot serialize.
 */
export function intercept(
  meters: Meters,
  method: Method,
  call: ServerCall,
  slowMs: number,
  renewal: Promise<void> | undefined,
): void {
  const start = call.start.bind(call);
  const sendStatus = call.sendStatus.bind(call);
  // It begins with the metadata, because the library tells nobody of a call that is cancelled before that.
  let timer: GrpcTimer | undefined;

  call.start = (listener) => {
    const counting: Listener = {
      onReceiveMetadata(metadata) {
        timer ??= new GrpcTimer(meters, method, slowMs, metadata);
        timer.inScope(() => listener.onReceiveMetadata(metadata));
      },
      onReceiveMessage: (message) => timer?.inScope(() => listener.onReceiveMessage(message)),
      onReceiveHalfClose: () => timer?.inScope(() => listener.onReceiveHalfClose()),
      onCancel() {
        const isLate = isUnary(method) && Number(call.getDeadline()) - Date.now() <= DEADLINE_MARGIN_MS;
        timer?.end(isLate ? DEADLINE_EXCEEDED : CANCELLED);
        listener.onCancel();
      },
    };
    if (renewal) void renewal.then(() => start(counting));
    else start(counting);
  };
  call.sendStatus = (status) => {
    (timer ??= new GrpcTimer(meters, method, slowMs)).end(status.code);
    sendStatus(status);
  };
}

function isUnary(method: Method): boolean {
  return !method.requestStream && !method.responseStream;
}

class GrpcTimer extends CallTimer {
  readonly #path: string;

  constructor(meters: Meters, method: Method, slowMs: number, metadata?: Metadata) {
    super(meters, isHealthCheck(method.path) || isProbeAgent(metadata?.get('user-agent').join()), slowMs);
    this.#path = method.path;
    // A stream may last for ever, and would look like a hang.
    if (!isUnary(method)) this.startResponse(SUCCESS);
  }

  inScope(action: () => void): void {
    this.meters.scope.run(this.variants, action);
  }

  end(code: number): void {
    const status = httpStatusOf(code);
    if (status === undefined) this.leave();
    else this.finish(status);
  }

  protected countRoute(result: Result): void {
    if (this.isProbe) this.meters.routes.countProbe(probePathOf(this.#path), result);
    else this.meters.routes.countGrpc(this.#path, result.status !== httpStatusOf(UNIMPLEMENTED), result);
  }
}
