/**
 * JSON in which an integer from 2^53 on is a `bigint`. Node 20 gives a reviver no source text, so such a number passes
 * through the native functions as a string with a random mark.
 */

import { randomUUID } from 'node:crypto';

const MARK = randomUUID();
const MARKED = new RegExp(`"${MARK}([^"]+)"`, 'g');
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/g;

export function parseJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  const marked = text.replace(STRING_OR_NUMBER, (token) => {
    const digits = /^(-?\d+)(?:\.0+)?$/.exec(token)?.[1];
    return digits && !Number.isSafeInteger(Number(digits)) ? `"${MARK}${digits}"` : token;
  });
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value,
  );
}

/** The inverse of `parseJson`. A large float gets an exponent, so that it stays a float. `convert` sees each value. */
export function stringifyJson(document: unknown, convert = (value: unknown) => value): string {
  const text = JSON.stringify(document, function (this: Record<string, unknown>, name, value: unknown) {
    // Many applications define `BigInt.prototype.toJSON`, which has already changed `value`.
    const original = this[name];
    if (typeof original === 'bigint') return `${MARK}${original}`;
    const isLarge = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
    return isLarge ? MARK + value.toExponential().replace('Infinity', '1e999') : convert(value);
  });
  return text.replace(MARKED, '$1');
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
