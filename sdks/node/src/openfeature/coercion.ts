/** How the server converts operands (crates/libs/flag-rules/src/coercion.rs). */

import { isObject } from '../json.js';

export function isTruthy(value: unknown): boolean {
  return isObject(value) ? Object.keys(value).length > 0 : Boolean(value) || Number.isNaN(value);
}

/** Two strings are ordered by their bytes, anything else as numbers. `NaN` if there is no order. */
export function order(a: unknown, b: unknown): number {
  if (typeof a === 'string' && typeof b === 'string') return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return comparable(a) === comparable(b) ? 0 : comparable(a) - comparable(b);
}

export function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a === typeof b) return isIdentical(a, b);
  return a !== null && b !== null && order(a, b) === 0;
}

export function isIdentical(a: unknown, b: unknown): boolean {
  return a === b && !isObject(a);
}

/** An operand of arithmetic. A string that is no number counts as zero. */
export function number(value: unknown): number {
  if (typeof value === 'string') return parseNumber(value) ?? 0;
  if (typeof value !== 'number') throw new Error('expected a number');
  return value;
}

/** An operand as text. A number never has an exponent. */
export function text(value: unknown): string {
  if (value === null || typeof value === 'string') return value ?? '';
  if (typeof value !== 'number') throw new Error('expected a string or a number');
  if (Math.abs(value) === Infinity) return value > 0 ? '+Inf' : '-Inf';
  if (value < 0 || Object.is(value, -0)) return `-${text(-value)}`;
  const [mantissa = '', exponent] = String(value).split('e');
  if (!exponent) return mantissa;
  const digits = mantissa.replace('.', '');
  return value > 1 ? digits.padEnd(Number(exponent) + 1, '0') : `0.${'0'.repeat(-Number(exponent) - 1)}${digits}`;
}

/** Reads a decimal number as Go does. */
export function parseNumber(value: string): number | undefined {
  if (/^[+-]?inf(inity)?$/i.test(value)) return value.startsWith('-') ? -Infinity : Infinity;
  const plain = value.replace(/(?<=\d)_(?=\d)/g, '');
  return /^([+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?|nan)$/i.test(plain) ? Number(plain) : undefined;
}

/** Drops the fraction. What does not fit into 64 bits becomes the lowest integer. */
export function truncate(value: number): number {
  return Math.abs(value) < 2 ** 63 ? Math.trunc(value) : -(2 ** 63);
}

function comparable(value: unknown): number {
  if (typeof value !== 'string') return isObject(value) ? NaN : Number(value);
  const parsed = value.trim() === '' ? 0 : (parseNumber(value) ?? NaN);
  return Number.isFinite(parsed) || !/\d/.test(value) ? parsed : NaN;
}
