/** The interface of a client. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { GrpcInterceptor } from './grpc.js';
import type { Middleware, MiddlewareOptions } from './middleware.js';
import type { Frozen, Schema } from './schema.js';

/** A client, from `openGuardian` or `fakeGuardian`. It never keeps the process alive. */
export interface Guardian {
  /**
   * Binds a key to a type for the life of the client. From now on, a change that the schema refuses is rejected. If
   * it refuses the stable config, the cached version is used, unless the config is a flag or has secret values.
   *
   * @throws {GuardianError} if the stable config is missing, or the schema refuses it and no cached version is usable.
   */
  bind<T>(key: string, schema: Schema<T>): Promise<Binding<Frozen<T>>>;

  /** The current values of all bindings. Reads without an `await` between them are of one revision anyway. */
  snapshot(): Snapshot;

  /** The condition of the client, for a health endpoint. It has no secret values. */
  status(): Status;

  /**
   * Rejects the newest running candidate, and begins the return to the stable configs. Without a candidate, it reports
   * the last stable change as rejected, and keeps its values.
   */
  reject(reason: string | Error): void;

  /** Counts an event of one of up to 8 signals. A rollout aborts if its candidate raises the share of bad events. */
  observe(name: string, ok: boolean): void;

  /** Middleware for Express and Connect. It calls `refresh`, and counts work, routes, `http` and `http_slow`. */
  middleware(options?: MiddlewareOptions): Middleware;

  /** Puts the middleware around a handler of `node:http`. An exception counts as bad, and is thrown on. */
  wrap<Request extends IncomingMessage, Response extends ServerResponse>(
    handler: (request: Request, response: Response) => unknown,
    options?: MiddlewareOptions,
  ): (request: Request, response: Response) => void;

  /**
   * With `maxAgeMs`, renews older values; otherwise it does nothing. It never fails: after a failure, or 1 s of a
   * node's silence, the old values stay.
   */
  refresh(): Promise<void>;

  /**
   * Reports the last counts and the shutdown within 2 s, or a crash if `process.exitCode` is set to a failure. It may
   * be repeated, and the values stay readable.
   */
  close(): Promise<void>;
}

/** What `openGuardian` returns. Later releases add their methods here, so implement `Guardian` instead. */
export interface GuardianClient extends Guardian {
  /** As `Guardian.bind`, with an optional default for a missing config. */
  bind<T>(key: string, schema: Schema<T>, options?: BindOptions<T>): Promise<Binding<Frozen<T>>>;

  /**
   * Reads a value that the application uses only at its start, such as the size of a pool. It is never a candidate.
   * Later changes are validated as for `bind`, and the fleet then shows that the instance needs a restart.
   *
   * @throws {GuardianError} as `bind` does.
   */
  atStart<T>(key: string, schema: Schema<T>, options?: BindOptions<T>): Promise<Frozen<T>>;

  /** The flags among the client's configs. It always returns the same object. */
  flags(): Flags;

  /** Calls `refresh`, runs a job, and counts it as work and in the signal `job`. An error is bad, and is thrown on. */
  job<T>(run: () => T | PromiseLike<T>, options?: JobOptions): Promise<T>;

  /** A server interceptor for `@grpc/grpc-js` that does what `middleware` does. Put it before other interceptors. */
  grpcInterceptor(options?: MiddlewareOptions): GrpcInterceptor;

  /**
   * Counts the requests of every HTTP/1 server in this process until `close`. Use it instead of `middleware` where a
   * framework has no place for that, as under `next start`. It does not call `refresh`.
   */
  countAllRequests(options?: MiddlewareOptions): void;
}

/**
 * Evaluates flags from the configs that the client runs. A call does no I/O and never throws. If it fails, it returns the
 * default in the code, counts as bad in the signal `flags`, and logs one warning for each key and cause.
 */
export interface Flags {
  /** The value of a boolean flag, whose default in the code is `false`. */
  readonly isOn: (key: string, context?: FlagContext | null) => boolean;

  /**
   * The value of a flag, if it has the type of the fallback. The fields of an object are not checked, and it is frozen.
   * A config that is no flag has its document as its value.
   */
  readonly value: {
    (key: string, context: FlagContext | null | undefined, fallback: boolean): boolean;
    (key: string, context: FlagContext | null | undefined, fallback: number): number;
    (key: string, context: FlagContext | null | undefined, fallback: string): string;
    <T extends object>(key: string, context: FlagContext | null | undefined, fallback: T): Frozen<T>;
  };
}

/**
 * The user for whom a flag is evaluated. Its own properties are the attributes, which rules see as JSON. The second form
 * admits interfaces and classes, which have no index signature.
 */
export type FlagContext = (TargetingKey & Readonly<Record<string, unknown>>) | (TargetingKey & object);

interface TargetingKey {
  /** Identifies the user for percentages and segments. */
  readonly targetingKey?: string | null | undefined;
}

export interface JobOptions {
  /** The job counts under the route `job NAME`. Default: the name of the function, if it has one. */
  name?: string | undefined;
}

export type BindOptions<T> = DefaultOption<Frozen<NotInferred<T>>>;

export interface DefaultOption<T = unknown> {
  /**
   * The value while the config does not exist. It is frozen, and does not pass through the schema. It never stands in
   * for a config that is invalid, has an unreadable secret value, or is outside the selection.
   */
  readonly default: T;
}

/** Lets the schema alone decide the type. `NoInfer` would need TypeScript 5.4 in the application. */
type NotInferred<T> = [T][T extends unknown ? 0 : never];

/** A config as a value of the application's type. */
export interface Binding<T> {
  readonly key: string;

  /** The current value. It does no I/O, and allocates nothing. */
  get(): T;

  /**
   * Calls the callback with each new value before it becomes current. If the callback throws or its promise rejects,
   * the change is rejected, and the callback gets the old value again. The callbacks of a change have 10 s together,
   * after which the signal aborts.
   *
   * @returns a function that removes the callback.
   */
  onChange(callback: (next: T, context: { signal: AbortSignal }) => unknown): () => void;

  /** The result of `contract` for the schema of this binding. */
  contract(): Record<string, unknown>;
}

/** The values of one revision, which never change. */
export interface Snapshot {
  readonly revision: number;

  /** @throws {GuardianError} if the binding is of another client, or newer than the snapshot. */
  get<T>(binding: Binding<T>): T;
}

export type Source = 'cluster' | 'stale' | 'cache' | 'file';

export interface Status {
  /**
   * Where the configs are from: `stale` is one node's copy at a start without a leader, and `file` is
   * `GUARDIAN_OFFLINE_FILE`. It is always set, and optional only for other implementations of `Guardian`.
   */
  readonly source?: Source;
  /** The revision of the running values. */
  readonly revision: number;
  /** Whether the client has started from its cache, and no node has answered since. */
  readonly fromCache: boolean;
  /** The last failure of the connection or of a task of the SDK, until it works again, or that the client is closed. */
  readonly connectionError: string | undefined;
  /** The path and the cause of a failed write of the cache, until one succeeds. Changes still arrive. */
  readonly cacheError?: string | undefined;
  /** The reasons for the stable configs that are rejected or cannot be read, by key. */
  readonly rejectedKeys: Readonly<Record<string, string>>;
  /** The reasons for the rejected candidates, by the number of their change request. */
  readonly rejectedCandidates: Readonly<Record<number, string>>;
}
