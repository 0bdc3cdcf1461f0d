/** The operator `in`: a part of a string, or an item of an array. An array within the array is a range of numbers. */

import { isObject } from '../json.js';
import { isIdentical, number } from './coercion.js';
import type { Expression } from './context.js';
import { RuleError } from './rule-error.js';

const NO_STRING = new RuleError('the rule needs a string; is an attribute missing from the context?');
const NO_RANGE = new RuleError('the rule needs two numbers in a range');
const TWO_OBJECTS = new RuleError('the rule cannot compare objects');

export function contains(part: unknown, whole: unknown): boolean {
  if (typeof whole === 'string') {
    if (typeof part !== 'string') throw NO_STRING;
    return whole.includes(part);
  }
  if (Array.isArray(whole)) for (const item of whole) if (matches(part, item)) return true;
  return false;
}

/** Searches a constant array, without a scan of its strings and numbers. */
export function memberOf(part: Expression, items: unknown[]): Expression<boolean> {
  const others = items.filter((item) => !isNumeric(item));
  // Any other item can fail a search that has not ended before it, so the order matters.
  if (!others.every(isRange)) return (context) => contains(part(context), items);

  const texts = new Set(items.filter((item) => typeof item === 'string'));
  let numbers: Set<number> | undefined;
  // A number finds the strings that mean it, so 7 finds "007". Most lists are never asked for one.
  const hasNumber = (value: number) =>
    !Number.isNaN(value) && (numbers ??= new Set(items.filter(isNumeric).map(number))).has(value);
  return (context) => {
    const value = part(context);
    const isListed = typeof value === 'string' ? texts.has(value) : typeof value === 'number' && hasNumber(value);
    return isListed || (others.length > 0 && contains(value, others));
  };
}

function matches(part: unknown, item: unknown): boolean {
  if (Array.isArray(item)) {
    if (item.length < 2) throw NO_RANGE;
    const value = number(part);
    return number(item[0]) <= value && value <= number(item[1]);
  }
  if (typeof part === 'number') return number(item) === part;
  if (isObject(item) && isObject(part) && !Array.isArray(part)) throw TWO_OBJECTS;
  return isIdentical(item, part);
}

/** Whether `number` converts it. */
function isNumeric(item: unknown): boolean {
  return typeof item === 'string' || typeof item === 'number';
}

function isRange(item: unknown): boolean {
  return Array.isArray(item) && isNumeric(item[0]) && isNumeric(item[1]);
}
