// Compares two texts line by line. It knows nothing of JSON or of the page.
import { diffArrays } from 'diff';
import { linesOf } from '../json/lines';

/** The unchanged lines that stay in view on each side of a change. */
const CONTEXT = 3;

export const UNCOMPARED =
  'The texts differ too much to be compared in time. All lines from the first to the last change count as changed.';

export interface Row {
  kind: 'same' | 'added' | 'removed' | 'gap';
  /** Without a sign or a line ending. That of a gap is a remark. */
  text: string;
  /** Only the lines of a text have numbers. */
  numbers?: { before?: number; after?: number };
  /** Words that follow the line, such as the name of its ending. */
  tag?: string;
  /** The unchanged lines that a gap stands for. */
  folded?: Row[];
}

const contentOf = (line: string): string => line.replace(/\r?\n$/, '');

interface Run {
  count: number;
  added?: boolean;
  removed?: boolean;
}

/** How many lines stay, go and come, in order. Without `isExact`, the time has run out. */
function runsOf(before: string[], after: string[], deadline: number): { runs: Run[]; isExact: boolean } {
  const most = Math.min(before.length, after.length);
  let start = 0;
  while (start < most && before[start] === after[start]) start += 1;
  let end = 0;
  while (start + end < most && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  const old = before.slice(start, before.length - end);
  const next = after.slice(start, after.length - end);

  const replacement = [
    { count: old.length, removed: true },
    { count: next.length, added: true },
  ];
  const middle = diffArrays(old, next, { timeout: deadline - Date.now() });
  return { runs: [{ count: start }, ...(middle ?? replacement), { count: end }], isExact: middle !== undefined };
}

/** Folds the unchanged lines that are far from every change. */
function folded(rows: Row[]): Row[] {
  const isNear = (at: number): boolean =>
    rows.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some(({ kind }) => kind !== 'same');
  const shown: Row[] = [];
  for (const [at, row] of rows.entries()) {
    const open = shown.at(-1)?.folded;
    if (isNear(at)) shown.push(row);
    else if (open) open.push(row);
    else shown.push({ kind: 'gap', text: '', folded: [row] });
  }
  // A fold takes as much room as one line.
  return shown.flatMap((row) => (row.folded?.length === 1 ? row.folded : row));
}

/** The rows of the differences. After `deadline`, a time as of `Date.now`, they are still whole but no longer few. */
export function textRows(before: string, after: string, deadline: number): Row[] {
  const old = linesOf(before);
  const next = linesOf(after);
  const isMixed = [/\r\n/, /(?<!\r)\n/].every((ending) => ending.test(before) || ending.test(after));
  const changed = (kind: Row['kind'], line: string, numbers: Row['numbers']): Row => {
    const ending = line.endsWith('\r\n') ? 'CRLF' : 'LF';
    const tag = !line.endsWith('\n') ? 'no final newline' : isMixed ? ending : undefined;
    return { kind, text: contentOf(line), numbers, tag };
  };

  // Lines are matched without their endings, so that one whose ending changes stays beside its old form.
  const { runs, isExact } = runsOf(old.map(contentOf), next.map(contentOf), deadline);
  const rows: Row[] = [];
  let left = 0;
  let right = 0;
  for (const { count, added, removed } of runs) {
    for (let step = 0; step < count; step += 1) {
      const oldLine = added ? undefined : old[left++];
      const newLine = removed ? undefined : next[right++];
      if (oldLine === newLine) {
        rows.push({ kind: 'same', text: contentOf(oldLine ?? ''), numbers: { before: left, after: right } });
        continue;
      }
      if (oldLine !== undefined) rows.push(changed('removed', oldLine, { before: left }));
      if (newLine !== undefined) rows.push(changed('added', newLine, { after: right }));
    }
  }

  const hasOtherLines = runs.some(({ count, added, removed }) => count > 0 && (added || removed));
  const sameLines = before === after ? 'The text stays the same.' : 'Only line endings change.';
  const remark = !isExact ? UNCOMPARED : hasOtherLines ? undefined : sameLines;
  return remark ? [{ kind: 'gap', text: remark }, ...folded(rows)] : folded(rows);
}
