/** What the rule of one flag reads: the context, and `$flagd`, which hides an attribute of that name. */

import { number, text, truncate } from './coercion.js';
import { asJson, attribute, type Context, type Expression, follow, stepsOf, targetingKey } from './context.js';
import { RuleError } from './rule-error.js';

const PROPERTIES = '$flagd';
const NO_PATH = new RuleError('the rule needs a string as a path');

export class Variables {
  /** The time of the current evaluation, once the rule has asked for it. */
  #seconds: number | undefined;

  constructor(readonly flagKey: string) {}

  /** All parts of a rule see the same time, so each evaluation must begin with this. */
  forgetTime(): void {
    this.#seconds = undefined;
  }

  /** Reads the value at a path, or `null`. */
  reader(path: string): Expression {
    const [first, ...rest] = stepsOf(path);
    if (!first) return (context) => this.#wholeContext(context);
    const { name } = first;
    if (name === PROPERTIES) {
      if (path === `${PROPERTIES}.flagKey`) return () => this.flagKey;
      if (path === `${PROPERTIES}.timestamp`) return () => this.#timestamp();
      return () => follow(this.#properties(), rest);
    }
    if (name === 'targetingKey') {
      return rest.length === 0 ? targetingKey : (context) => follow(targetingKey(context), rest);
    }
    if (rest.length === 0) return (context) => asJson(attribute(context, name));
    return (context) => follow(attribute(context, name), rest);
  }

  /** The operator `var` for a calculated operand: a path, or an array of a path and a default. */
  read(given: unknown, context: Context): unknown {
    if (!Array.isArray(given)) return given === null ? null : this.reader(text(given))(context);
    const [path = '', fallback] = given as unknown[];
    if (typeof path !== 'string') throw NO_PATH;
    return this.reader(path)(context) ?? (given.length === 2 ? fallback : null);
  }

  /** The operator `missing` for a calculated operand. */
  missing(given: unknown, context: Context): unknown[] {
    if (!Array.isArray(given) && typeof given !== 'string') throw NO_PATH;
    const paths: unknown[] = Array.isArray(given) ? given : [given];
    return paths.filter((path) => this.read(path, context) === null);
  }

  #timestamp(): number {
    return (this.#seconds ??= Math.floor(Date.now() / 1000));
  }

  #properties(): Context {
    return { flagKey: this.flagKey, timestamp: this.#timestamp() };
  }

  #wholeContext(context: Context): Context {
    return { ...(asJson(context) as Context), [PROPERTIES]: this.#properties() };
  }
}

/** The operator `missing_some`: the absent ones of so many paths, unless enough are present. */
export function missingSome(needed: unknown, count: number, absent: unknown[]): unknown[] {
  return count - absent.length < truncate(number(needed)) ? absent : [];
}
