/** The direct call for a flag. It has no way to return an error, so it logs one. */

import type { FlagContext, Flags } from '../guardian.js';
import type { Instance } from '../instance.js';
import type { Log } from '../log.js';
import { KEY_BYTES_MAX } from '../usage.js';
import { FlagEvaluator } from './evaluator.js';
import type { Failure } from './result.js';

/** The names of missing flags can come from an application's callers. */
const WARNINGS_MAX = 1000;

// All fields are private at run time too, so that logging this object prints no secret.
export class DirectFlags implements Flags {
  readonly #evaluator: FlagEvaluator;
  readonly #log: Log;
  /** The causes that were logged, by key. */
  readonly #causes = new Map<string, Set<string>>();
  #warnings = 0;

  constructor(instance: Instance) {
    this.#evaluator = new FlagEvaluator(instance);
    this.#log = instance.log;
  }

  // These are no methods, so that they also work without their object.
  readonly isOn = (key: string, context?: FlagContext | null): boolean => {
    const { value, failure } = this.#evaluator.evaluate(key, 'boolean', context);
    if (failure) this.#warn(key, failure);
    return value === true;
  };

  readonly value = ((key: string, context: unknown, fallback: unknown): unknown => {
    const { value, failure } = this.#evaluator.evaluate(key, typeof fallback, context);
    if (failure) this.#warn(key, failure);
    return value ?? fallback;
  }) as Flags['value'];

  #warn(key: unknown, { cause }: Failure): void {
    const name = typeof key === 'string' ? key.slice(0, KEY_BYTES_MAX) : `<${typeof key}>`;
    const causes = this.#causes.get(name);
    if (causes?.has(cause)) return;
    if (this.#warnings >= WARNINGS_MAX) {
      this.#log.warnOnce(
        'flags',
        `flags have failed in ${WARNINGS_MAX} ways; further ones are counted, but not logged`,
      );
      return;
    }
    this.#warnings++;
    this.#causes.set(name, (causes ?? new Set<string>()).add(cause));
    this.#log.warn(`the flag ${JSON.stringify(name)} gives the default in the code: ${cause}`);
  }
}
