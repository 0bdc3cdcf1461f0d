/** How the server converts operands (crates/libs/flag-rules/src/coercion.rs). */

import { isObject } from '../json.js';
import { RuleError } from './rule-error.js';

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
// They are made once, because a rule may fail at every call, and a stack trace takes microseconds.
const NO_NUMBER = new RuleError('the rule needs a number; is an attribute missing from the context?');
const NO_TEXT = new RuleError('the rule needs a string or a number');

export function isTruthy(value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  if (!isObject(value)) return value !== null && value !== 0 && value !== '';
  return (Array.isArray(value) ? value : Object.keys(value)).length > 0;
}

/** Two strings are ordered by their bytes, anything else as numbers. `NaN` if there is no order. */
export function order(a: unknown, b: unknown): number {
  if (typeof a === 'string' && typeof b === 'string') return orderOfTexts(a, b);
  const left = comparable(a);
  const right = comparable(b);
  return left === right ? 0 : left - right;
}

export function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a === b;
  return a === null || b === null ? a === b : comparable(a) === comparable(b);
}

export function isIdentical(a: unknown, b: unknown): boolean {
  return a === b && !isObject(a);
}

/** An operand of arithmetic. A string that is no number counts as zero. */
export function number(value: unknown): number {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') throw NO_NUMBER;
  return parseNumber(value) ?? 0;
}

/** An operand as text. A number never has an exponent. */
export function text(value: unknown): string {
  if (typeof value === 'string') return value;
  if (value === null) return '';
  if (typeof value !== 'number') throw NO_TEXT;
  return value > 0 && Number.isSafeInteger(value) ? String(value) : textOfNumber(value);
}

/** Reads a decimal number as Go does. */
export function parseNumber(value: string): number | undefined {
  if (DECIMAL.test(value)) return Number(value);
  if (/^[+-]?inf(?:inity)?$/i.test(value)) return value.startsWith('-') ? -Infinity : Infinity;
  if (/^nan$/i.test(value)) return NaN;
  if (!value.includes('_')) return undefined;
  const plain = value.replace(/(?<=\d)_(?=\d)/g, '');
  return DECIMAL.test(plain) ? Number(plain) : undefined;
}

/** Drops the fraction. What does not fit into 64 bits becomes the lowest integer. */
export function truncate(value: number): number {
  return Math.abs(value) < 2 ** 63 ? Math.trunc(value) : -(2 ** 63);
}

function textOfNumber(value: number): string {
  if (Math.abs(value) === Infinity) return value > 0 ? '+Inf' : '-Inf';
  if (value < 0 || Object.is(value, -0)) return `-${textOfNumber(-value)}`;
  const [mantissa = '', exponent] = String(value).split('e');
  if (!exponent) return mantissa;
  const digits = mantissa.replace('.', '');
  return value > 1 ? digits.padEnd(Number(exponent) + 1, '0') : `0.${'0'.repeat(-Number(exponent) - 1)}${digits}`;
}

/** Code points have the order of UTF-8. The units of UTF-16, which `<` compares, do not. */
function orderOfTexts(a: string, b: string): number {
  let at = 0;
  const end = Math.min(a.length, b.length);
  while (at < end && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return at === end ? a.length - b.length : Number(a.codePointAt(at)) - Number(b.codePointAt(at));
}

function comparable(value: unknown): number {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return isObject(value) ? NaN : Number(value);
  const parsed = parseNumber(value) ?? (value.trim() === '' ? 0 : NaN);
  // The word "inf" is a number here, but digits that overflow are none.
  return Math.abs(parsed) === Infinity && /\d/.test(value) ? NaN : parsed;
}
