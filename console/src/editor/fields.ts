// The edits of a form, as functions from one state to the next. Each gives the document what was meant, or leaves a
// fault at its field. None knows about the page.
import { pointerOf, setAt, type Path } from '../json/text';
import { jsonOf, type Entry } from './entry';
import { editMerged, inherit, setMerged } from './layer';

/** What was typed into the fields, by pointer. */
export type Entries = Record<string, Entry>;

export interface Fields {
  /** The own layer. */
  text: string;
  entries: Entries;
  /** Set if the layer merges with a base. */
  merged?: { base?: string };
}

/** It ends the key of the name of a new field. No pointer has it, because it is an invalid escape. */
const NEW_NAME = '/~+';
export const NO_NULL =
  'This layer overrides some values, and there null removes a field. Remove it, or use another value.';

export const newNameKey = (path: Path): string => pointerOf(path) + NEW_NAME;

/** Why the document is not what the form shows, if it is not. */
export function unfinished(entries: Entries = {}): string | undefined {
  const [pointer, entry] = Object.entries(entries).find(([, { fault }]) => fault) ?? [];
  if (pointer?.endsWith(NEW_NAME)) return `Add the field ${entry?.typed} first, or clear its name.`;
  return pointer === undefined ? undefined : `Correct ${pointer || 'the value'} first.`;
}

function without(entries: Entries, path: Path): Entries {
  const start = `${pointerOf(path)}/`;
  return Object.fromEntries(Object.entries(entries).filter(([pointer]) => !`${pointer}/`.startsWith(start)));
}

/** The name that is typed for a new field of the object at `path`. */
export function name(fields: Fields, path: Path, typed: string): Fields {
  const entry = { typed, fault: typed ? 'It is not added yet.' : undefined };
  return { ...fields, entries: { ...fields.entries, [newNameKey(path)]: entry } };
}

/** Sets a value, and forgets what was typed there. A secret is never merged with the value below it. */
export function put(fields: Fields, path: Path, value: string, isSecret = false): Fields {
  const { text, merged } = fields;
  const entries = without(fields.entries, path);
  if (!merged) return { ...fields, entries, text: setAt(text, path, value) };
  const next =
    isSecret && value !== 'null'
      ? editMerged(merged.base, text, path, value)
      : setMerged(merged.base, text, path, value);
  if (next !== undefined) return { ...fields, entries, text: next };
  const entry: Entry = { kind: 'json', typed: value, fault: NO_NULL };
  return { ...fields, text: setAt(text, path, '""'), entries: { ...entries, [pointerOf(path)]: entry } };
}

/** Takes what is typed into a field, or the type that is chosen for it. */
export function enter(fields: Fields, path: Path, entry: Entry, isSecret = false): Fields {
  const pointer = pointerOf(path);
  const { text, fault } = jsonOf(entry);
  const next =
    text === undefined ? { ...fields, entries: without(fields.entries, path) } : put(fields, path, text, isSecret);
  return {
    ...next,
    entries: { ...next.entries, [pointer]: { ...entry, fault: fault ?? next.entries[pointer]?.fault } },
  };
}

/** Removes a field or an item. What was typed into later items moves up with them. */
export function remove(fields: Fields, path: Path): Fields {
  const { text, merged } = fields;
  const removed = path.at(-1);
  const start = `${pointerOf(path.slice(0, -1))}/`;
  const moved = (pointer: string): string =>
    typeof removed === 'number' && pointer.startsWith(start)
      ? start + pointer.slice(start.length).replace(/^\d+/, (at) => String(Number(at) - Number(Number(at) > removed)))
      : pointer;
  const kept = Object.entries(without(fields.entries, path));
  return {
    ...fields,
    text: merged ? editMerged(merged.base, text, path, undefined) : setAt(text, path, undefined),
    entries: Object.fromEntries(kept.map(([pointer, entry]) => [moved(pointer), entry])),
  };
}

/** Gives a field the value of the base again. */
export function reset(fields: Fields, path: Path): Fields {
  return { ...fields, text: inherit(fields.text, path, fields.merged), entries: without(fields.entries, path) };
}
