/** The operators in which flagd's evaluator for JavaScript differs from the server, mostly for missing or mixed types. */

import { isObject } from '../json.js';
import { isEqual, isIdentical, number, order, parseNumber, text, truncate } from './coercion.js';
import { fractional } from './fractional.js';
import { compareVersions } from './version.js';

type Context = Record<string, unknown>;
export type Operator = (operands: unknown[], context: Context) => unknown;

export const OPERATORS: Record<string, Operator> = {
  var: variable,
  missing,
  missing_some: ([needed, given], context) => {
    const paths = Array.isArray(given) ? given : [];
    const absent = missing(paths, context);
    return paths.length - absent.length < truncate(number(needed)) ? absent : [];
  },
  '==': ([a, b]) => isEqual(a, b),
  '!=': ([a, b]) => !isEqual(a, b),
  '===': ([a, b]) => isIdentical(a, b),
  '!==': ([a, b]) => !isIdentical(a, b),
  '<': chain((a, b) => order(a, b) < 0),
  '<=': chain((a, b) => order(a, b) < 0 || isEqual(a, b)),
  '>': chain((a, b) => order(a, b) > 0),
  '>=': chain((a, b) => order(a, b) > 0 || isEqual(a, b)),
  '+': (operands) => operands.map(number).reduce((a, b) => a + b, 0),
  '-': (operands) => (operands.length === 1 ? -number(operands[0]) : operands.map(number).reduce((a, b) => a - b)),
  '*': arithmetic((a, b) => a * b),
  '/': arithmetic((a, b) => a / b),
  '%': arithmetic((a, b) => a % b),
  min: arithmetic((a, b) => (b < a ? b : a)),
  max: arithmetic((a, b) => (b > a ? b : a)),
  in: contains,
  cat: (operands) => (operands.length > 1 ? operands.map(text).join('').trim() : text(operands[0])),
  substr: substring,
  sem_ver: compareVersions,
  fractional: (operands, context) => fractional(operands, variable(['$flagd.flagKey'], context), context.targetingKey),
};

function chain(holds: (a: unknown, b: unknown) => boolean): Operator {
  return (operands) => operands.slice(1).every((operand, at) => holds(operands[at], operand));
}

function arithmetic(combine: (a: number, b: number) => number): Operator {
  return (operands) => operands.map(number).reduce(combine);
}

function variable([path = '', fallback = null]: unknown[], context: Context): unknown {
  if (path === null) return null;
  let value: unknown = context;
  for (const step of text(path).split('.').filter(Boolean)) {
    if (Array.isArray(value)) value = value[truncate(parseNumber(step) ?? -1)];
    else value = isObject(value) && Object.hasOwn(value, step) ? value[step] : null;
  }
  return value ?? fallback;
}

function missing(paths: unknown[], context: Context): unknown[] {
  return paths.filter((path) => variable(Array.isArray(path) ? path : [path], context) === null);
}

/** An array within the array is a range of numbers. */
function contains([part, whole]: unknown[]): boolean {
  if (typeof whole === 'string') {
    if (typeof part !== 'string') throw new Error('expected a string');
    return whole.includes(part);
  }
  if (!Array.isArray(whole)) return false;
  return whole.some((item: unknown) => {
    if (Array.isArray(item)) {
      if (item.length < 2) throw new Error('expected two numbers in a range');
      return number(item[0]) <= number(part) && number(part) <= number(item[1]);
    }
    if (isObject(item) && isObject(part) && !Array.isArray(part)) throw new Error('cannot compare objects');
    return typeof part === 'number' ? number(item) === part : isIdentical(item, part);
  });
}

function substring([whole, from, length]: unknown[]): string {
  const characters = Array.from(text(whole));
  const offset = (base: number, distance: number) => (distance < 0 ? characters.length : base) + distance;
  const start = offset(0, truncate(number(from)));
  if (start < 0 || start > characters.length) return text(whole);
  const end = length === undefined ? characters.length : offset(start, truncate(number(length)));
  if (end < start) throw new Error('the end is before the start');
  return characters.slice(start, end).join('');
}
