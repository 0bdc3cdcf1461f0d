/** The public face of an instance and its connection. The fake and an offline client have no connection. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Bindings, Callback, Cell } from './bindings.js';
import { timeJob } from './call.js';
import { Connection, USED_AFTER_CLOSE } from './connection.js';
import { DirectFlags } from './flags/direct.js';
import { type GrpcInterceptor, intercept } from './grpc.js';
import type {
  Binding,
  BindOptions,
  DefaultOption,
  Flags,
  Guardian,
  GuardianClient,
  JobOptions,
  Snapshot,
  Source,
  Status,
} from './guardian.js';
import type { Instance } from './instance.js';
import { isObject } from './json.js';
import { GuardianError, messageOf } from './log.js';
import { isUpgrade, type Middleware, type MiddlewareOptions, RequestTimer } from './middleware.js';
import { rejectedKeys } from './report.js';
import { contract, freeze, type Frozen, isStandard, type Schema } from './schema.js';
import { isSelected, type Selection } from './settings.js';
import { keepAlive } from './time.js';

/**
 * Each bundle of an application may have its own copy of this package, and all copies share this symbol. So what the
 * flag provider uses of an instance must stay compatible between releases.
 */
const INSTANCE = Symbol.for('guardian-config-sdk.instance');
const CLOSED = 'the client is closed';
const SLOW_MS = 1000;
const REQUEST_CHANNEL = 'http.server.request.start';

/** Where a client gets its configs, and which ones. */
interface Origin {
  readonly source: Source;
  readonly selection: Selection;
}

// All fields are private at run time too, so that logging a client or a binding prints no secret.
export class Client implements GuardianClient {
  readonly #instance: Instance;
  readonly #origin: Origin;
  readonly #connection: Connection | undefined;
  readonly #bound: Binding<unknown>[] = [];
  readonly #onClose: (() => void) | undefined;
  #stopCountingAll: (() => void) | undefined;
  #flags: Flags | undefined;
  #isClosed = false;

  constructor(instance: Instance, origin: Origin, onClose?: () => void) {
    this.#onClose = onClose;
    this.#instance = instance;
    this.#origin = origin;
    this.#connection = origin instanceof Connection ? origin : undefined;
  }

  static instanceOf(guardian: Guardian): Instance {
    const instance = (guardian as Partial<Client> | undefined)?.[INSTANCE]?.();
    if (!instance) throw new TypeError('expected the awaited result of openGuardian or fakeGuardian');
    return instance;
  }

  [INSTANCE](): Instance {
    return this.#instance;
  }

  async bind<T>(key: string, schema: Schema<T>, options?: BindOptions<T>): Promise<Binding<Frozen<T>>> {
    this.#checkRead(key, schema);
    await this.refresh();
    const cell = await keepAlive(this.#instance.bind(key, schema, defaultOf(options)));
    const binding = new CellBinding<Frozen<T>>(cell, this.#instance.bindings);
    this.#bound.push(binding);
    return binding;
  }

  async atStart<T>(key: string, schema: Schema<T>, options?: BindOptions<T>): Promise<Frozen<T>> {
    this.#checkRead(key, schema);
    await this.refresh();
    return (await keepAlive(this.#instance.atStart(key, schema, defaultOf(options)))) as Frozen<T>;
  }

  flags(): Flags {
    this.#instance.hasDirectFlags = true;
    return (this.#flags ??= new DirectFlags(this.#instance));
  }

  snapshot(): Snapshot {
    const values = new Map(this.#bound.map((binding) => [binding, binding.get()]));
    return {
      revision: this.#instance.bindings.revision,
      get<T>(binding: Binding<T>): T {
        if (!values.has(binding)) throw new GuardianError(`${binding.key}: the snapshot does not have this binding`);
        return values.get(binding) as T;
      },
    };
  }

  status(): Status {
    return {
      revision: this.#instance.bindings.revision,
      source: this.#origin.source,
      fromCache: this.#origin.source === 'cache',
      connectionError: this.#isClosed ? CLOSED : (this.#instance.log.fault ?? this.#connection?.stream.lastError),
      cacheError: this.#connection?.cacheError,
      rejectedKeys: Object.fromEntries(rejectedKeys(this.#instance, this.#connection?.health)),
      rejectedCandidates: Object.fromEntries(this.#instance.rejectedCandidates),
    };
  }

  reject(reason: string | Error): void {
    this.#instance.reject(messageOf(reason));
  }

  observe(name: string, ok: boolean): void {
    this.#instance.signals.observe(name, ok);
  }

  async job<T>(run: () => T | PromiseLike<T>, options?: JobOptions): Promise<T> {
    const renewal = this.#prepareWork();
    if (renewal) await renewal;
    return timeJob(this.#instance, options?.name ?? run.name.replace(/^bound /, ''), run);
  }

  middleware({ slowMs = SLOW_MS }: MiddlewareOptions = {}): Middleware {
    this.#instance.work.isUsed = true;
    return (request, response, next) => {
      const handle = () =>
        isUpgrade(request) ? next() : new RequestTimer(this.#instance, request, response, slowMs).run(next);
      const renewal = this.#prepareWork();
      return renewal ? renewal.then(handle) : handle();
    };
  }

  wrap<Request extends IncomingMessage, Response extends ServerResponse>(
    handler: (request: Request, response: Response) => unknown,
    options?: MiddlewareOptions,
  ): (request: Request, response: Response) => void {
    const middleware = this.middleware(options);
    return (request, response) => middleware(request, response, () => handler(request, response));
  }

  grpcInterceptor({ slowMs = SLOW_MS }: MiddlewareOptions = {}): GrpcInterceptor {
    this.#instance.work.isUsed = true;
    return (method, call) => {
      intercept(this.#instance, method, call, slowMs, this.#prepareWork());
      return call as never;
    };
  }

  countAllRequests({ slowMs = SLOW_MS }: MiddlewareOptions = {}): void {
    this.#instance.work.isUsed = true;
    const count = (message: unknown) => {
      const { request, response } = message as { request: IncomingMessage; response: ServerResponse };
      new RequestTimer(this.#instance, request, response, slowMs).precedeHandler();
    };
    // A development server may run the line again.
    this.#stopCountingAll?.();
    subscribe(REQUEST_CHANNEL, count);
    this.#stopCountingAll = () => unsubscribe(REQUEST_CHANNEL, count);
  }

  async refresh(): Promise<void> {
    await this.#connection?.refresh();
  }

  async close(): Promise<void> {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#onClose?.();
      this.#stopCountingAll?.();
      this.#instance.log.info(CLOSED);
    }
    await this.#connection?.close();
  }

  #prepareWork(): Promise<void> | undefined {
    if (this.#isClosed) this.#instance.log.warnOnce('closed', USED_AFTER_CLOSE);
    return this.#connection?.refresh();
  }

  #checkRead(key: string, schema: Schema<unknown>): void {
    if (!isStandard(schema) && typeof schema !== 'function') {
      throw new TypeError(`${key}: expected a Standard Schema or a function`);
    }
    if (!isSelected(this.#origin.selection, key)) {
      throw new GuardianError(`${key}: the key is outside the selection; add it to the option keys or prefixes`);
    }
  }
}

function defaultOf(options: unknown): DefaultOption | undefined {
  return isObject(options) && 'default' in options ? { default: freeze(options.default) } : undefined;
}

class CellBinding<T> implements Binding<T> {
  readonly key: string;
  readonly #cell: Cell;
  readonly #bindings: Bindings;

  constructor(cell: Cell, bindings: Bindings) {
    this.key = cell.key;
    this.#cell = cell;
    this.#bindings = bindings;
  }

  get(): T {
    return this.#cell.value as T;
  }

  onChange(callback: Callback<T>): () => void {
    return this.#bindings.subscribe(this.#cell, callback as Callback<unknown>);
  }

  contract(): Record<string, unknown> {
    return contract(this.#cell.schema);
  }
}
