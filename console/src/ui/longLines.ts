// Shortens the long lines of a diff. Only unchanged text is left out, so a reader still sees all of a change.
import { diffChars } from 'diff';

/** A line up to this length stays whole. */
const LINE_MAX = 400;
/** The characters that stay at each end of unchanged text. */
const CONTEXT = 60;
/** With more edits in a line, everything between the first and the last counts as changed. It bounds the work. */
const EDITS_MAX = 32;

export interface Piece {
  kind: 'same' | 'changed' | 'skipped';
  text: string;
}

const splitsCharacter = (text: string, at: number): boolean => (text.codePointAt(at - 1) ?? 0) > 0xffff;

function unchanged(text: string): Piece[] {
  if (text.length <= 3 * CONTEXT) return [{ kind: 'same', text }];
  const [start, end] = [CONTEXT, text.length - CONTEXT].map((at) => at - Number(splitsCharacter(text, at)));
  return [
    { kind: 'same', text: text.slice(0, start) },
    { kind: 'skipped', text: text.slice(start, end) },
    { kind: 'same', text: text.slice(end) },
  ];
}

/** The lengths of the start and the end that two texts share. They do not overlap. */
function sharedEnds(before: string, after: string): [number, number] {
  const most = Math.min(before.length, after.length);
  let start = 0;
  while (start < most && before[start] === after[start]) start += 1;
  let end = 0;
  while (start + end < most && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  return [start - Number(splitsCharacter(before, start)), end - Number(splitsCharacter(before, before.length - end))];
}

/** The pieces of a line before and after a change; nothing if it is short. */
export function shorten(before: string, after: string): [Piece[], Piece[]] | undefined {
  if (Math.min(before.length, after.length) <= LINE_MAX) return undefined;
  const [start, end] = sharedEnds(before, after);
  const middle = (text: string): string => text.slice(start, text.length - end);
  const edits =
    middle(before).length > LINE_MAX
      ? diffChars(middle(before), middle(after), { maxEditLength: EDITS_MAX })
      : undefined;
  const side = (text: string, absent: 'added' | 'removed'): Piece[] => {
    const inner: Piece[] = edits
      ? edits
          .filter((edit) => !edit[absent])
          .flatMap<Piece>(({ added, removed, value }) =>
            added || removed ? { kind: 'changed', text: value } : unchanged(value),
          )
      : [{ kind: 'changed', text: middle(text) }];
    const all = [...unchanged(text.slice(0, start)), ...inner, ...unchanged(text.slice(text.length - end))];
    return all.filter((piece) => piece.text);
  };
  return [side(before, 'added'), side(after, 'removed')];
}

/** The pieces of a line in which only white space changes, which no reader would see unmarked. */
export function changedSpaces(before: string, after: string): [Piece[], Piece[]] | undefined {
  if (before === after || before.replace(/\s/g, '') !== after.replace(/\s/g, '')) return undefined;
  const [start, end] = sharedEnds(before, after);
  const side = (text: string): Piece[] => [
    { kind: 'same', text: text.slice(0, start) },
    { kind: 'changed', text: text.slice(start, text.length - end) },
    { kind: 'same', text: text.slice(text.length - end) },
  ];
  return [side(before), side(after)];
}
