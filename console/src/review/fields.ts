// The fields that an effect changes, for a diff whose few lines of context do not name them.
import type { Schemas } from '../api/request';
import { pointerOf, type Path } from '../json/text';

const isNested = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
const own = (value: Record<string, unknown>, name: string): unknown =>
  Object.hasOwn(value, name) ? value[name] : undefined;
const lengthOf = (value: unknown): number => (Array.isArray(value) ? value.length : -1);

function differing(before: unknown, after: unknown, path: Path): string[] {
  if (!isNested(before) || !isNested(after) || lengthOf(before) !== lengthOf(after))
    return before === after ? [] : [pointerOf(path)];
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].flatMap((name) => differing(own(before, name), own(after, name), [...path, name]));
}

/**
 * Empty if the diff makes them plain. A large document has no patch, so its parsed values are compared. That can miss
 * a change to the last digits of a long number.
 */
export function changedFields({ text = '', patch, before, after }: Schemas['Effect']): string[] {
  // A single hunk from the first line on shows every parent.
  if (!/^@@ -(?![01][, ])/m.test(text)) return [];
  const pointers = [...new Set(patch?.map(({ path }) => path) ?? differing(before, after, []))];
  return pointers.some((pointer) => /.\/|^\/\d+$/.test(pointer)) ? pointers : [];
}
