/** The operators that need nothing but their compiled operands (crates/libs/flag-rules/src/functions.rs). */

import { isEqual, isIdentical, isTruthy, number, order, text, truncate } from './coercion.js';
import type { Expression } from './context.js';
import { RuleError } from './rule-error.js';

const END_BEFORE_START = new RuleError('the rule asks for a substring that ends before its start');
const SURROGATE = /[\ud800-\udfff]/;
const NULL: Expression = () => null;

type Operator = (operands: Expression[]) => Expression;

// Each frequent operator has its own closure, so that the engine optimizes it for its own operands.
export const OPERATORS = new Map(
  Object.entries<Operator>({
    and: (operands) => junction(false, operands),
    or: (operands) => junction(true, operands),
    '!': binary((a) => (context) => !isTruthy(a(context))),
    '!!': binary((a) => (context) => isTruthy(a(context))),
    '==': binary((a, b) => (context) => isEqual(a(context), b(context))),
    '!=': binary((a, b) => (context) => !isEqual(a(context), b(context))),
    '===': binary((a, b) => (context) => isIdentical(a(context), b(context))),
    '!==': binary((a, b) => (context) => !isIdentical(a(context), b(context))),
    '<': chain((a, b) => order(a, b) < 0),
    '<=': chain((a, b) => order(a, b) < 0 || isEqual(a, b)),
    '>': chain((a, b) => order(a, b) > 0),
    '>=': chain((a, b) => order(a, b) > 0 || isEqual(a, b)),
    starts_with: textTest((whole, start) => whole.startsWith(start)),
    ends_with: textTest((whole, end) => whole.endsWith(end)),
    // A sum is never the negative zero.
    '+': (operands) => arithmetic((a, b) => a + b)([() => 0, ...operands]),
    '-': (operands) => (operands.length === 1 ? negation : arithmetic((a, b) => a - b))(operands),
    '*': arithmetic((a, b) => a * b),
    '/': arithmetic((a, b) => a / b),
    '%': arithmetic((a, b) => a % b),
    min: arithmetic((a, b) => (b < a ? b : a)),
    max: arithmetic((a, b) => (b > a ? b : a)),
    cat: concatenation,
    substr:
      ([whole = NULL, from = NULL, length]) =>
      (context) =>
        substring(text(whole(context)), from(context), length?.(context)),
    merge: (operands) => (context) => operands.flatMap((operand) => operand(context)),
  }),
);

/** The first operand whose truth is `decisive`, or else the last one. */
function junction(decisive: boolean, operands: Expression[]): Expression {
  return (context) => {
    let value: unknown = null;
    for (const operand of operands) {
      value = operand(context);
      if (isTruthy(value) === decisive) break;
    }
    return value;
  };
}

function binary(compile: (a: Expression, b: Expression) => Expression): Operator {
  return ([a = NULL, b = NULL]) => compile(a, b);
}

function chain(holds: (a: unknown, b: unknown) => boolean): Operator {
  return ([a = NULL, b = NULL, c]) => {
    if (!c) return (context) => holds(a(context), b(context));
    return (context) => {
      // The last operand can fail the rule even if the first two decide it.
      const middle = b(context);
      const last = c(context);
      return holds(a(context), middle) && holds(middle, last);
    };
  };
}

function textTest(holds: (whole: string, part: string) => boolean): Operator {
  return binary((a, b) => (context) => {
    const whole = a(context);
    const part = b(context);
    return typeof whole === 'string' && typeof part === 'string' ? holds(whole, part) : null;
  });
}

function arithmetic(combine: (a: number, b: number) => number): Operator {
  return ([first = NULL, ...rest]) =>
    (context) => {
      let result = number(first(context));
      for (const operand of rest) result = combine(result, number(operand(context)));
      return result;
    };
}

function negation([operand = NULL]: Expression[]): Expression {
  return (context) => -number(operand(context));
}

/** Like flagd, it trims the result of two or more operands. */
function concatenation(operands: Expression[]): Expression {
  return (context) => {
    let joined = '';
    for (const operand of operands) joined += text(operand(context));
    return operands.length > 1 ? joined.trim() : joined;
  };
}

/** In characters. Negative numbers count from the end, and a start outside of the string selects all of it. */
function substring(whole: string, from: unknown, length: unknown): string {
  const characters = SURROGATE.test(whole) ? Array.from(whole) : undefined;
  const count = (characters ?? whole).length;
  const start = offset(0, from, count);
  if (start < 0 || start > count) return whole;
  const end = length === undefined ? count : offset(start, length, count);
  if (end < start) throw END_BEFORE_START;
  return characters ? characters.slice(start, end).join('') : whole.slice(start, end);
}

function offset(base: number, given: unknown, count: number): number {
  const distance = truncate(number(given));
  return (distance < 0 ? count : base) + distance;
}
