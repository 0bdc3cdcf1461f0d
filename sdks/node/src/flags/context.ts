/**
 * Reads a context in place, as the server would get it: as JSON, in which a date is a string and a `bigint` a number.
 * Only what a rule reads is converted, and inherited properties are no attributes.
 */

import { isObject, stringifyJson } from '../json.js';
import { parseNumber, truncate } from './coercion.js';
import { INVALID_KEY } from './rule-error.js';

/** Deeper values are copied, which also ends the search in a cyclic one. */
const IN_PLACE_DEPTH_MAX = 16;

export type Context = Readonly<Record<string, unknown>>;

/** A part of a rule. It returns a JSON value, or throws. */
export type Expression<T = unknown> = (context: Context) => T;

/** A name in a path, with the index that it means in an array. */
export interface Step {
  readonly name: string;
  readonly index: number;
}

export function stepsOf(path: string): Step[] {
  const names = path.split('.').filter(Boolean);
  return names.map((name) => ({ name, index: truncate(parseNumber(name) ?? -1) }));
}

/** An attribute as the application has given it. */
export function attribute(context: Context, name: string): unknown {
  if (Object.hasOwn(context, name)) return context[name];
  return context instanceof Map ? context.get(name) : undefined;
}

/** Rules read the targeting key only through this, which throws if there is one and its JSON is no string. */
export function targetingKey(context: Context): string | null {
  const given = attribute(context, 'targetingKey') ?? null;
  if (typeof given === 'string' || given === null) return given;
  const key = asJson(given);
  if (typeof key !== 'string') throw INVALID_KEY;
  return key;
}

/** The JSON value at the end of the steps, or `null`. */
export function follow(start: unknown, steps: readonly Step[]): unknown {
  let value = start;
  for (const { name, index } of steps) {
    if (hasToJson(value)) value = value.toJSON();
    if (value instanceof Set) value = plainValue(value);
    if (!isObject(value)) return null;
    value = Array.isArray(value) ? value[index] : attribute(value, name);
  }
  return asJson(value);
}

/** The value itself if it is JSON already. What JSON lacks, such as a function, is `null`. */
export function asJson(value: unknown): unknown {
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  // JSON has no negative zero.
  if (typeof value === 'number') return Number.isNaN(value) ? null : value + 0;
  if (typeof value === 'bigint') return Number(value);
  return isObject(value) ? objectAsJson(value) : null;
}

function objectAsJson(value: object): unknown {
  if (isJson(value, 0)) return value;
  const plain = plainValue(hasToJson(value) ? value.toJSON() : value);
  if (!isObject(plain)) return asJson(plain);
  return isJson(plain, 0) ? plain : JSON.parse(stringifyJson(plain, plainValue));
}

function isJson(value: unknown, depth: number): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true;
  if (typeof value === 'number') return Object.is(asJson(value), value);
  if (!isObject(value) || depth > IN_PLACE_DEPTH_MAX || hasToJson(value)) return false;
  if (Array.isArray(value)) {
    for (const item of value) if (!isJson(item, depth + 1)) return false;
    return true;
  }
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return false;
  for (const name in value) if (!isJson(value[name], depth + 1)) return false;
  return true;
}

function hasToJson(value: unknown): value is { toJSON(): unknown } {
  return isObject(value) && typeof value.toJSON === 'function';
}

/** JSON would turn each of these into an empty object, which matches no rule. */
function plainValue(value: unknown): unknown {
  if (value instanceof Set) return [...(value as Set<unknown>)];
  if (value instanceof Map) return Object.fromEntries(value as Map<string, unknown>);
  if (!isObject(value) || Array.isArray(value) || Object.keys(value).length > 0) return value;

  // An id with only private fields has nothing but its text.
  const { toString } = value as { toString?: () => string };
  const text = toString?.call(value);
  return text === undefined || text.startsWith('[object ') ? value : text;
}
