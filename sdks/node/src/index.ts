/** Typed, always current configs from Guardian, for applications that take part in rollouts. */

export { fakeGuardian, type FakeGuardian } from './fake.js';
export { fastifyHook, type FastifyHook } from './fastify.js';
export type { GrpcInterceptor } from './grpc.js';
export type {
  Binding,
  BindOptions,
  FlagContext,
  Flags,
  Guardian,
  GuardianClient,
  JobOptions,
  Snapshot,
  Status,
} from './guardian.js';
export { GuardianError, type Logger } from './log.js';
export { logCounter, type LogCounter } from './logged-errors.js';
export type { Middleware, MiddlewareOptions } from './middleware.js';
export { openGuardian } from './open.js';
export { contract, type Frozen, type Schema } from './schema.js';
export type { GuardianOptions } from './settings.js';
