/** An evaluation context as the server would get it: as JSON, in which a date is a string and a `bigint` a number. */

import type { EvaluationContext } from '@openfeature/server-sdk';
import { isObject, stringifyJson } from '../json.js';

export function asJson(context: EvaluationContext): EvaluationContext {
  return JSON.parse(stringifyJson(context, plainValue)) as EvaluationContext;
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
