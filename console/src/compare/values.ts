// The values in which a config differs between two environments, for one row each.
import { hasLines, stringOf } from '../json/lines';
import { isSealed, masked } from '../json/secret';
import { hasWords } from '../ui/textFilter';

/** What the server's diffs show for plaintext at the place of the other side's secret. */
const HIDDEN = '(hidden)';
/** The characters that about fit into a cell, and the most that it is given. */
const CELL_WIDTH = 36;
const EXCERPT_MAX = 120;
/** The characters that stay before the first difference of two long values. */
const CONTEXT = 12;

/** The operations of a patch: the JSON text that each pointer gets, or nothing if it is removed. */
export type Patch = Map<string, string | undefined>;

export interface ValueDifference {
  pointer: string;
  /** JSON text with masked secrets. It is absent if that side has no such value. */
  target?: string;
  source?: string;
  /** Takes the place of both values. */
  remark?: string;
}

function shown(value?: string, other?: string): string | undefined {
  if (value === undefined) return undefined;
  return isSealed(other) && !isSealed(value) ? HIDDEN : masked(value);
}

/** The patches that lead to each side from the other one. A side without the config has none. */
export function valuesOf(toTarget?: Patch, toSource?: Patch): ValueDifference[] {
  const pointers = [...new Set([...(toSource?.keys() ?? []), ...(toTarget?.keys() ?? [])])];
  if (pointers.length === 0) return [{ pointer: '', remark: 'Only the order or the spelling of fields differs' }];

  // In place of a patch that is too long, the server replaces the whole document.
  const mayBeTooLong = pointers.includes('') && toTarget && toSource;
  const starts = new Set([toTarget, toSource].map((patch) => patch?.get('')?.charAt(0)));
  if (mayBeTooLong && (pointers.length > 1 || (starts.size === 1 && (starts.has('{') || starts.has('[')))))
    return [{ pointer: '', remark: 'Too much differs to be listed, counted or filtered by value' }];

  return pointers.map((pointer) => {
    const [target, source] = [toTarget?.get(pointer), toSource?.get(pointer)];
    return { pointer, target: shown(target, source), source: shown(source, target) };
  });
}

export const matchesValue = (text: string, key: string, { pointer, target, source }: ValueDifference): boolean =>
  hasWords(text, [key, pointer, target, source]);

/** A text of several lines without the escapes of JSON. Any other value stays JSON. */
const onOneLine = (json?: string): string | undefined =>
  (hasLines(json) && stringOf(json)?.replaceAll('\r', '␍').replaceAll('\n', '↵').replaceAll('\t', '⇥')) || json;

/** The target's and the source's value for a cell. Long ones begin shortly before they differ. Each cut is an ellipsis. */
export function excerptsOf(difference: ValueDifference): (string | undefined)[] {
  const [target, source] = [difference.target, difference.source].map(onOneLine);
  let same = 0;
  while (target && source && same < target.length && target[same] === source[same]) same += 1;
  const isLong = Math.max(target?.length ?? 0, source?.length ?? 0) > CELL_WIDTH;
  const start = isLong && same > 2 * CONTEXT ? same - CONTEXT : 0;
  const end = start + EXCERPT_MAX;
  // A cut may leave half of a character.
  const part = (value: string): string => value.slice(start, end).replace(/\p{Surrogate}/gu, '');
  return [target, source].map(
    (value) => value && (start > 0 ? '…' : '') + part(value) + (value.length > end ? '…' : ''),
  );
}
