/** Counts server errors and slow responses. It does not touch bodies or sockets, so streams and upgrades work. */

import type { IncomingMessage, ServerResponse } from 'node:http';

export interface MiddlewareOptions {
  /** A response that begins later is bad in the signal `http_slow`. Default: 1000. */
  slowMs?: number | undefined;
}

export type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => unknown) => void;

/** Calls the handler, and counts its response once in each signal. */
export function measure(
  signals: { observe(name: string, ok: boolean): void },
  response: ServerResponse,
  slowMs: number,
  handle: () => unknown,
): unknown {
  const began = performance.now();
  let hasStarted = false;
  let hasEnded = false;
  const start = () => {
    if (!hasStarted) signals.observe('http_slow', performance.now() - began <= slowMs);
    hasStarted = true;
  };
  const end = (ok: boolean) => {
    start();
    if (!hasEnded) signals.observe('http', ok);
    hasEnded = true;
  };
  const fail = (error: unknown): never => {
    end(false);
    throw error;
  };

  // There is no event for the start of a response, but `write`, `end` and `flushHeaders` all call this method.
  const writeHead = response.writeHead.bind(response) as (...parameters: unknown[]) => ServerResponse;
  response.writeHead = (...parameters: unknown[]) => {
    start();
    return writeHead(...parameters);
  };
  response.once('close', () => end(response.statusCode < 500));
  try {
    const result = handle();
    return result instanceof Promise ? result.catch(fail) : result;
  } catch (error) {
    return fail(error);
  }
}
