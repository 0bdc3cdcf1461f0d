/** The operator `fractional` of flagd 0.19.3: the hash of a value, scaled to the sum of the weights, picks a bucket. */

import { isObject } from '../json.js';
import { type Context, type Expression, targetingKey } from './context.js';
import { Hasher, isWhole } from './hasher.js';

const WEIGHT_MAX = 0x7fff_ffff;
const NO_SPLIT: Split<never> = { buckets: [], total: 0 };
const EMPTY = new Hasher();

/** Checked buckets, with the sum of the weights up to the end of each. */
interface Split<T> {
  readonly buckets: readonly { readonly result: T; readonly end: number }[];
  readonly total: number;
}

/** The operator for one flag. `convert` gets each result, which is `null` if no bucket applies. */
export class Fractional<T> {
  readonly #afterFlagKey: Hasher;
  readonly #none: T;

  constructor(
    flagKey: string,
    private readonly convert: (result: unknown) => T,
  ) {
    this.#afterFlagKey = Hasher.ofPairWith(flagKey);
    this.#none = convert(null);
  }

  /** For constant buckets, by the flag's key and the targeting key. */
  byUser(buckets: unknown[]): Expression<T> {
    const split = this.#check(buckets);
    return (context) => this.#chooseByUser(split, context);
  }

  /** For constant buckets after a calculated first operand. */
  bySubject(subject: Expression, buckets: unknown[]): Expression<T> {
    const split = this.#check(buckets);
    return (context) => {
      const value = subject(context);
      return Array.isArray(value) ? this.evaluate([value, ...buckets], context) : this.#chooseBySubject(split, value);
    };
  }

  /** For any operands. The first is a bucket if it is an array. */
  evaluate(operands: unknown[], context: Context): T {
    const first = operands[0] ?? null;
    if (Array.isArray(first)) return this.#chooseByUser(this.#check(operands), context);
    return this.#chooseBySubject(this.#check(operands.slice(1)), first);
  }

  #chooseByUser(split: Split<T>, context: Context): T {
    const user = targetingKey(context);
    return user ? this.#choose(split, this.#afterFlagKey.hashWith(user)) : this.#none;
  }

  #chooseBySubject(split: Split<T>, subject: unknown): T {
    return subject === null ? this.#none : this.#choose(split, EMPTY.hashWith(subject));
  }

  #choose({ buckets, total }: Split<T>, hash: number): T {
    // The whole product has up to 63 bits, which a float would round.
    const position = ((hash >>> 16) * total + Math.floor(((hash & 0xffff) * total) / 0x1_0000)) / 0x1_0000;
    for (const { result, end } of buckets) if (position < end) return result;
    return this.#none;
  }

  /** A split with a malformed bucket has none. */
  #check(given: unknown[]): Split<T> {
    const buckets = [];
    let total = 0;
    for (const bucket of given) {
      if (!Array.isArray(bucket) || bucket.length === 0 || isObject(bucket[0])) return NO_SPLIT;
      const weight: unknown = bucket[1] ?? 1;
      if (typeof weight !== 'number' || !isWhole(weight)) return NO_SPLIT;
      // A weight that is calculated from the time is negative before its rollout begins.
      total += Math.max(weight, 0);
      buckets.push({ result: this.convert(bucket[0]), end: total });
    }
    return total > WEIGHT_MAX ? NO_SPLIT : { buckets, total };
  }
}
