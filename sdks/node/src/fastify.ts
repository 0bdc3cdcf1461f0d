/** The middleware as a hook of Fastify, on which the package does not depend. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Guardian } from './guardian.js';
import { type MiddlewareOptions, PATTERN } from './middleware.js';

export type FastifyHook = (
  request: { raw: IncomingMessage | Http2ServerRequest },
  reply: { raw: ServerResponse | Http2ServerResponse },
  done: () => void,
) => void;

/** Where Fastify keeps the pattern of a request's route. `FastifyHook` leaves it out, to stay as it was released. */
interface RoutedRequest {
  routeOptions?: { url?: string | undefined };
}

/** An `onRequest` hook that does what `guardian.middleware` does. Add it before other hooks. */
export function fastifyHook(guardian: Guardian, options?: MiddlewareOptions): FastifyHook {
  const middleware = guardian.middleware(options);
  // It returns nothing, because Fastify would run the handler twice after both `done` and a promise.
  return (request, reply, done) => {
    const raw = request.raw as IncomingMessage & { [PATTERN]?: string };
    raw[PATTERN] = (request as RoutedRequest).routeOptions?.url;
    middleware(raw, reply.raw as ServerResponse, () => done());
  };
}
