/**
 * Compiles a targeting rule to closures, with the results of the server (crates/libs/flag-rules/src/evaluation.rs).
 * What depends only on constants is done here, once. The server has checked the form of the rule.
 */

import { isObject } from '../json.js';
import { isTruthy } from './coercion.js';
import type { Expression } from './context.js';
import { RuleError } from './rule-error.js';
import { Fractional } from './fractional.js';
import { contains, memberOf } from './membership.js';
import { OPERATORS } from './operators.js';
import { missingSome, type Variables } from './variables.js';
import { parseVersion, VERSION_TESTS } from './version.js';

type Conversion<T> = (result: unknown) => T;

const unchanged: Conversion<unknown> = (result) => result;

export class RuleCompiler {
  constructor(private readonly variables: Variables) {}

  /**
   * `convert` gets the result of the rule, and must not throw. It gets the constant results of branches and buckets
   * beforehand, so that an evaluation looks up no variant by its name.
   *
   * @throws {RuleError} for an unknown operator.
   */
  compile<T>(rule: unknown, convert: Conversion<T>): Expression<T> {
    if (isConstant(rule)) {
      const result = convert(rule);
      return () => result;
    }
    if (Array.isArray(rule)) return converted(this.#list(rule), convert);

    const [[name, given] = [''], ...others] = Object.entries(rule as Record<string, unknown>);
    if (others.length > 0) throw new RuleError('the rule has an object with several operators');
    const operands: unknown[] = Array.isArray(given) ? given : [given];
    if (name === 'if') return this.#branch(operands, convert);
    if (name === 'fractional') return this.#fractional(operands, convert);
    const spreading = Array.isArray(given) ? undefined : this.#withBareOperand(name, given);
    return converted(spreading ?? this.#operation(name, operands), convert);
  }

  #value(rule: unknown): Expression {
    return this.compile(rule ?? null, unchanged);
  }

  #list(rules: unknown[]): Expression<unknown[]> {
    const items = rules.map((rule) => this.#value(rule));
    return (context) => items.map((item) => item(context));
  }

  #operation(name: string, operands: unknown[]): Expression {
    if (name === 'var') return this.#variable(operands);
    if (name === 'missing') return this.#missing(operands);
    if (name === 'missing_some') return this.#missingSome(operands);
    if (name === 'in') return this.#membership(operands);
    if (name === 'sem_ver') return this.#versionTest(operands);
    const operator = OPERATORS.get(name);
    if (!operator) throw new RuleError('the rule has an unknown operator');
    return operator(operands.map((operand) => this.#value(operand)));
  }

  /** If an operation stands in the place of the operands and returns an array, its items are the operands. */
  #withBareOperand(name: string, given: unknown): Expression | undefined {
    if (typeof given === 'string' || !['var', 'missing', '!', '!!'].includes(name)) return undefined;
    const operand = this.#value(given);
    if (name === 'var') return (context) => this.variables.read(operand(context), context);
    if (name === 'missing') return (context) => this.variables.missing(operand(context), context);
    const wanted = name === '!!';
    return (context) => {
      const value = operand(context);
      return isTruthy(Array.isArray(value) ? (value[0] ?? null) : value) === wanted;
    };
  }

  /** The marks of a kill and of a segment are constant conditions, so they cost nothing. */
  #branch<T>(operands: unknown[], convert: Conversion<T>): Expression<T> {
    const branches: { holds: Expression; result: Expression<T> }[] = [];
    let at = 0;
    for (; at + 1 < operands.length; at += 2) {
      const condition = operands[at];
      if (!isConstant(condition)) {
        branches.push({ holds: this.#value(condition), result: this.compile(operands[at + 1], convert) });
      } else if (isTruthy(condition)) {
        at++;
        break;
      }
    }
    const otherwise = this.compile(operands[at] ?? null, convert);

    const [first] = branches;
    if (!first) return otherwise;
    const { holds, result } = first;
    if (branches.length === 1) return (context) => (isTruthy(holds(context)) ? result(context) : otherwise(context));
    return (context) => {
      for (const branch of branches) if (isTruthy(branch.holds(context))) return branch.result(context);
      return otherwise(context);
    };
  }

  #fractional<T>(operands: unknown[], convert: Conversion<T>): Expression<T> {
    const fractional = new Fractional(this.variables.flagKey, convert);
    const [first, ...buckets] = operands;
    if (Array.isArray(first) && isConstant(operands)) return fractional.byUser(operands);
    if (!Array.isArray(first) && isConstant(buckets)) return fractional.bySubject(this.#value(first), buckets);
    const list = this.#list(operands);
    return (context) => fractional.evaluate(list(context), context);
  }

  #variable(operands: unknown[]): Expression {
    const [path, fallback] = operands;
    if (typeof path !== 'string' || operands.length > 2) {
      const list = this.#list(operands);
      return (context) => this.variables.read(list(context), context);
    }
    const read = this.variables.reader(path);
    if (operands.length === 1) return read;
    const readDefault = this.#value(fallback);
    return (context) => {
      // A default can fail the rule even if it is not needed.
      const value = readDefault(context);
      return read(context) ?? value;
    };
  }

  #missing(paths: unknown[]): Expression<unknown[]> {
    if (!paths.every((path) => typeof path === 'string')) {
      const list = this.#list(paths);
      return (context) => this.variables.missing(list(context), context);
    }
    const readers = paths.map((path) => ({ path, read: this.variables.reader(path) }));
    return (context) => {
      const absent = [];
      for (const { path, read } of readers) if (read(context) === null) absent.push(path);
      return absent;
    };
  }

  #missingSome([least, given]: unknown[]): Expression {
    const needed = this.#value(least);
    if (Array.isArray(given)) {
      const absent = this.#missing(given);
      return (context) => missingSome(needed(context), given.length, absent(context));
    }
    const list = this.#value(given);
    return (context) => {
      const value = list(context);
      const paths = Array.isArray(value) ? value : [];
      return missingSome(needed(context), paths.length, this.variables.missing(paths, context));
    };
  }

  #membership([sought, given]: unknown[]): Expression {
    const part = this.#value(sought);
    if (Array.isArray(given) && isConstant(given)) return memberOf(part, given);
    const whole = this.#value(given);
    return (context) => contains(part(context), whole(context));
  }

  #versionTest([a = null, comparison, b = null]: unknown[]): Expression {
    const left = this.compile(a, parseVersion);
    const right = this.compile(b, parseVersion);
    const holds = VERSION_TESTS.get(comparison);
    return (context) => {
      const first = left(context);
      const second = right(context);
      return holds && first && second ? holds(first, second) : null;
    };
  }
}

/** Every object in a rule is an operation. */
function isConstant(rule: unknown): boolean {
  return Array.isArray(rule) ? rule.every(isConstant) : !isObject(rule);
}

function converted<T>(expression: Expression, convert: Conversion<T>): Expression<T> {
  return convert === unchanged ? (expression as Expression<T>) : (context) => convert(expression(context));
}
