// What a user typed into one field, with the type that it is meant to have, and the JSON that this gives.
import { completed, readDateTime } from '../json/dateTime';
import type { Shape } from '../json/shape';
import { NUMBER, TOO_LARGE, compact, parse, pretty, rangeFault } from '../json/text';

/** With `auto`, the text decides the type. With `json`, the user types JSON. */
export type Kind = 'auto' | 'string' | 'number' | 'boolean' | 'null' | 'object' | 'array' | 'json';

export interface Entry {
  /** Missing while the user has to choose it. */
  kind?: Kind;
  typed: string;
  /** Only for a `date-time`: the offset from UTC that it gets if it is typed without one. */
  offset?: string;
  /** Why the document lacks what was typed. */
  fault?: string;
}

export const KIND_NAMES: Record<Kind, string> = {
  auto: 'Automatic',
  string: 'Text',
  number: 'Number',
  boolean: 'Boolean',
  null: 'Null',
  object: 'Group',
  array: 'List',
  json: 'JSON',
};

/**
 * The type that text has without a choice. Only what JSON itself writes that way is no text: not `007` or `True`.
 * `1234e56` is text too, because it is more likely a hash than a number.
 */
export function detected(typed: string): Kind {
  if (NUMBER.test(typed) && !/e/i.test(typed)) return 'number';
  return typed === 'true' || typed === 'false' ? 'boolean' : typed === 'null' ? 'null' : 'string';
}

/** The JSON text of an entry, or why it has none. */
export function jsonOf({ kind, typed, offset }: Entry): { text?: string; fault?: string } {
  switch (kind) {
    case undefined:
      return { fault: 'Choose the type. That of the old value is secret too.' };
    case 'auto':
      return jsonOf({ kind: detected(typed), typed });
    case 'string':
      return { text: JSON.stringify(offset ? completed(typed, offset) : typed) };
    case 'number':
      if (!NUMBER.test(typed.trim())) return { fault: 'Type a number, such as 8080 or -1.5.' };
      return rangeFault(typed) ? { fault: `${TOO_LARGE}.` } : { text: typed.trim() };
    case 'boolean':
      return detected(typed) === 'boolean' ? { text: typed } : { fault: 'Choose true or false.' };
    case 'null':
      return { text: 'null' };
    case 'object':
      return { text: '{}' };
    case 'array':
      return { text: '[]' };
    case 'json': {
      const { fault } = parse(typed);
      if (fault) return { fault: `This is not JSON. ${fault.message}.` };
      const excess = rangeFault(typed);
      return excess ? { fault: `${excess.message}.` } : { text: compact(typed) };
    }
  }
}

/** The kind that a schema demands, if it does. */
export function kindOf({ type, choices, isOpaque }: Shape): Kind | undefined {
  if (choices ?? isOpaque) return 'json';
  if (type === 'integer' || type === 'number') return 'number';
  return type === 'string' || type === 'boolean' ? type : type === undefined ? undefined : 'json';
}

/** The entry of a value that nobody has typed into yet. */
export function entryOf(text: string, shape: Shape): Entry {
  const type = parse(text).tree?.type;
  const own: Kind = type === undefined || type === 'property' || type === 'null' ? 'auto' : type;
  const demanded = kindOf(shape);
  const isContainer = own === 'object' || own === 'array';
  if (demanded === 'json' || (demanded && isContainer)) return { kind: 'json', typed: pretty(text) };
  const typed = own === 'string' ? String(JSON.parse(text)) : isContainer ? '' : text;
  const kind = demanded ?? own;
  const isTime = demanded === 'string' && shape.format === 'date-time';
  return isTime ? { kind, typed, offset: readDateTime(typed)?.offset ?? 'Z' } : { kind, typed };
}
