/** The OpenFeature provider. Only this entry point needs `@openfeature/server-sdk` and `@openfeature/flagd-core`. */

import {
  ErrorCode,
  type EvaluationContext,
  type JsonValue,
  OpenFeatureEventEmitter,
  type Provider,
  ProviderEvents,
  type ResolutionDetails,
} from '@openfeature/server-sdk';
import { Client } from '../client.js';
import type { Guardian } from '../guardian.js';
import type { Instance } from '../instance.js';
import { isObject } from '../json.js';
import { messageOf } from '../log.js';
import type { Config } from '../state.js';
import { compile, type Evaluator } from './flag.js';

/**
 * Evaluates flags locally from the configs that a client runs, so they survive an outage and take part in rollouts. A
 * config that is no flag has its document as its value. Closing the provider leaves the client open. In an outage,
 * its status is `STALE`, and evaluations go on.
 */
export class GuardianProvider implements Provider {
  readonly metadata = { name: 'guardian' } as const;
  readonly runsOn = 'server';
  readonly events = new OpenFeatureEventEmitter();
  readonly #guardian: Guardian;
  readonly #instance: Instance;
  readonly #evaluators = new WeakMap<Config, Evaluator>();
  readonly #announce = (flagsChanged: string[]) =>
    this.events.emit(ProviderEvents.ConfigurationChanged, { flagsChanged });
  readonly #announceStatus = () =>
    this.events.emit(this.#instance.freshness.isStale ? ProviderEvents.Stale : ProviderEvents.Ready);

  constructor(guardian: Guardian) {
    this.#guardian = guardian;
    this.#instance = Client.instanceOf(guardian);
  }

  initialize(): Promise<void> {
    const { bindings, freshness } = this.#instance;
    bindings.observers.add(this.#announce);
    freshness.observers.add(this.#announceStatus);

    // OpenFeature sets READY when this promise resolves. The event follows that, before `setProviderAndWait` returns.
    const initialized = Promise.resolve();
    if (freshness.isStale) void initialized.then(() => queueMicrotask(this.#announceStatus));
    return initialized;
  }

  onClose(): Promise<void> {
    this.#instance.bindings.observers.delete(this.#announce);
    this.#instance.freshness.observers.delete(this.#announceStatus);
    return Promise.resolve();
  }

  resolveBooleanEvaluation(key: string, fallback: boolean, context: EvaluationContext) {
    return this.#resolve('boolean', key, fallback, context);
  }

  resolveStringEvaluation(key: string, fallback: string, context: EvaluationContext) {
    return this.#resolve('string', key, fallback, context);
  }

  resolveNumberEvaluation(key: string, fallback: number, context: EvaluationContext) {
    return this.#resolve('number', key, fallback, context);
  }

  resolveObjectEvaluation<T extends JsonValue>(key: string, fallback: T, context: EvaluationContext) {
    return this.#resolve('object', key, fallback, context);
  }

  async #resolve<T>(type: string, key: string, fallback: T, context: EvaluationContext): Promise<ResolutionDetails<T>> {
    await this.#guardian.refresh();
    const details = this.#evaluate(type, key, fallback, context);
    this.#instance.signals.observe('flags', details.errorCode === undefined);
    // The client may be of an earlier copy of this package.
    if (details.variant) (this.#instance as Partial<Instance>).scope?.noteEvaluation(key, details.variant);
    return details;
  }

  #evaluate<T>(type: string, key: string, fallback: T, context: EvaluationContext): ResolutionDetails<T> {
    const failure = (errorCode: ErrorCode, cause: string) => ({
      value: fallback,
      reason: 'ERROR',
      errorCode,
      errorMessage: `${key}: ${cause}`,
    });
    const config = this.#instance.configToEvaluate(key);
    if (!config) {
      const cause = this.#instance.rejectedKeys().get(key);
      return cause ? failure(ErrorCode.GENERAL, cause) : failure(ErrorCode.FLAG_NOT_FOUND, 'there is no such flag');
    }
    if (typeof (context.targetingKey ?? '') !== 'string') {
      return failure(ErrorCode.INVALID_CONTEXT, 'targetingKey must be a string');
    }
    try {
      const evaluate = this.#evaluators.get(config) ?? compile(key, config);
      this.#evaluators.set(config, evaluate);
      const { value, ...details } = evaluate(context);
      if (value === undefined) return { ...details, value: fallback };
      if (type === 'object' ? isObject(value) : typeof value === type) return { ...details, value: value as T };
      return failure(ErrorCode.TYPE_MISMATCH, `expected the type ${type}, but the value has ${typeof value}`);
    } catch (error) {
      return failure(ErrorCode.GENERAL, config.secrets.length > 0 ? 'the evaluation failed' : messageOf(error));
    }
  }
}
