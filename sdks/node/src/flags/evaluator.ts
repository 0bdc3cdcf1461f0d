/** Evaluates the flags that an instance runs, and counts each evaluation, for the direct call and for the provider. */

import type { Instance } from '../instance.js';
import { isObject } from '../json.js';
import { FLAGS } from '../signals.js';
import type { Configs } from '../state.js';
import type { Context } from './context.js';
import { INVALID_KEY, RuleError } from './rule-error.js';
import { prepare, type PreparedFlag } from './flag.js';
import { Result } from './result.js';

const NO_ATTRIBUTES: Context = Object.freeze({});
const NOT_FOUND = Result.failure('FLAG_NOT_FOUND', 'there is no such flag');
const NO_OBJECT = Result.failure('INVALID_CONTEXT', 'the context must be an object');
const WRONG_KEY = Result.failure('INVALID_CONTEXT', INVALID_KEY.message);
/** The application's own error may quote the user, so it is left out. */
const UNREADABLE = Result.failure('GENERAL', 'an attribute of the context cannot be read as JSON');

export class FlagEvaluator {
  readonly #instance: Instance;
  /** The flags of `#configs` whose use the instance has noted in `#round`, so that a repeated call skips that. */
  readonly #noted = new Map<string, PreparedFlag>();
  #configs: Configs | undefined;
  #round = 0;

  constructor(instance: Instance) {
    this.#instance = instance;
  }

  /** `type` is what `typeof` must say of the value. It never throws. */
  evaluate(key: string, type: string, context: unknown): Result {
    const flag = this.#find(key);
    let result = flag ? run(flag, context ?? NO_ATTRIBUTES) : this.#absence(key);
    if (result.variant !== undefined && result.type !== type) result = mismatch(type, result);

    this.#instance.signals.observe(FLAGS, result.failure === undefined);
    // The client may be of an earlier copy of this package.
    if (result.variant !== undefined) (this.#instance as Partial<Instance>).scope?.noteEvaluation(key, result.variant);
    return result;
  }

  #find(key: string): PreparedFlag | undefined {
    const { flagConfigs, usedKeys } = this.#instance;
    const isCurrent = flagConfigs !== undefined && flagConfigs === this.#configs && usedKeys.round === this.#round;
    return (isCurrent ? this.#noted.get(key) : undefined) ?? this.#noteUse(key, isCurrent);
  }

  #noteUse(key: string, isCurrent: boolean): PreparedFlag | undefined {
    const config = this.#instance.configToEvaluate(key);
    const flag = config && prepare(key, config);
    const { flagConfigs, usedKeys } = this.#instance;
    if (!flag || !flagConfigs) return flag;
    if (!isCurrent) {
      this.#noted.clear();
      this.#configs = flagConfigs;
      this.#round = usedKeys.round;
    }
    this.#noted.set(key, flag);
    return flag;
  }

  #absence(key: string): Result {
    const cause = this.#instance.rejectedKeys().get(key);
    return cause ? Result.failure('GENERAL', cause) : NOT_FOUND;
  }
}

function run(flag: PreparedFlag, context: unknown): Result {
  try {
    if (!isObject(context) || Array.isArray(context)) return NO_OBJECT;
    return flag(context);
  } catch (error) {
    if (error === INVALID_KEY) return WRONG_KEY;
    return error instanceof RuleError ? Result.failure('GENERAL', error.message) : UNREADABLE;
  }
}

function mismatch(wanted: string, { type }: Result): Result {
  return Result.failure('TYPE_MISMATCH', `expected the type ${wanted}, but the value has ${type}`);
}
