/** The OpenFeature provider. Only this entry point needs `@openfeature/server-sdk`. */

import {
  ErrorCode,
  type EvaluationContext,
  type FlagMetadata,
  type JsonValue,
  OpenFeatureEventEmitter,
  type Provider,
  ProviderEvents,
  type ResolutionDetails,
} from '@openfeature/server-sdk';
import { Client } from '../client.js';
import { FlagEvaluator } from '../flags/evaluator.js';
import type { Guardian } from '../guardian.js';
import type { Instance } from '../instance.js';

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
  readonly #evaluator: FlagEvaluator;
  readonly #announce = (flagsChanged: string[]) =>
    this.events.emit(ProviderEvents.ConfigurationChanged, { flagsChanged });
  readonly #announceStatus = () =>
    this.events.emit(this.#instance.freshness.isStale ? ProviderEvents.Stale : ProviderEvents.Ready);

  constructor(guardian: Guardian) {
    this.#guardian = guardian;
    this.#instance = Client.instanceOf(guardian);
    this.#evaluator = new FlagEvaluator(this.#instance);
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
    const { value, variant, reason, metadata, failure } = this.#evaluator.evaluate(key, type, context);
    if (failure) {
      return { value: fallback, reason, errorCode: ErrorCode[failure.code], errorMessage: `${key}: ${failure.cause}` };
    }
    const details: ResolutionDetails<T> = { value: (value ?? fallback) as T, reason };
    if (variant !== undefined) details.variant = variant;
    if (metadata) details.flagMetadata = metadata as FlagMetadata;
    return details;
  }
}
