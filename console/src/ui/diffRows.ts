// The rows of a unified diff of JSON. Such a diff has each string on one line, so a text in it is compared again here.
// Only the diff is read, never the documents: what it has masked stays masked.
import { hasLines, stringOf } from '../json/lines';
import { textRows, type Row } from './textRows';

/** Comparing large, unrelated documents or texts would freeze the page. */
export const DIFF_MS_MAX = 2000;

const KINDS: Record<string, Row['kind']> = { '+': 'added', '-': 'removed', '@': 'gap' };
/** The indentation with the name, if there is one, and a string. */
const STRING_LINE = /^( *(?:"[^"\\]*(?:\\.[^"\\]*)*": )?)("[^"\\]*(?:\\.[^"\\]*)*"),?$/;

interface StringLine {
  /** What comes before the string. */
  lead: string;
  value: string;
  /** Whether it is easier to read as a text than as JSON. */
  isText: boolean;
}

function stringIn({ text }: Row): StringLine | undefined {
  const [, lead = '', json = ''] = STRING_LINE.exec(text) ?? [];
  const value = stringOf(json);
  return value === undefined ? undefined : { lead, value, isText: hasLines(json) || (!lead && json.includes('\\')) };
}

/** A text inside a document starts with a row that has its name. */
function block(before: StringLine | undefined, after: StringLine | undefined, deadline: number): Row[] {
  const lead = (before ?? after)?.lead;
  const rows = textRows(before?.value ?? '', after?.value ?? '', deadline);
  const kind = !before ? 'added' : !after ? 'removed' : 'same';
  return lead ? [{ kind, text: lead, tag: 'text' }, ...rows] : rows;
}

/** Neighbouring changed rows, with their texts compared. The rows of each side keep their order. */
function compared(changed: Row[], deadline: number): Row[] {
  if (!changed.some(({ text }) => text.includes('\\'))) return changed;
  const removed = changed.filter(({ kind }) => kind === 'removed');
  const added = changed.filter(({ kind }) => kind === 'added');
  const addedStrings = added.map(stringIn);

  // For each lead, the indexes of the added strings, with the first at the end.
  const waiting = new Map<string, number[]>();
  for (const [at, line] of [...addedStrings.entries()].toReversed()) {
    if (line && !waiting.get(line.lead)?.push(at)) waiting.set(line.lead, [at]);
  }

  const parts: Row[][] = [];
  let done = 0;
  const addUntil = (end: number): void => {
    for (; done < end; done += 1) {
      const line = addedStrings[done];
      parts.push(line?.isText ? block(undefined, line, deadline) : added.slice(done, done + 1));
    }
  };
  for (const row of removed) {
    const line = stringIn(row);
    const candidates = (line && waiting.get(line.lead)) ?? [];
    while ((candidates.at(-1) ?? done) < done) candidates.pop();
    const at = candidates.pop();
    if (at !== undefined && (line?.isText || addedStrings[at]?.isText)) {
      addUntil(at);
      parts.push(block(line, addedStrings[at], deadline));
      done += 1;
    } else parts.push(line?.isText ? block(line, undefined, deadline) : [row]);
  }
  addUntil(added.length);
  return parts.flat();
}

/** Several diffs that are shown together can share one `deadline`, a time as of `Date.now`. */
export function diffRows(diff: string, deadline = Date.now() + DIFF_MS_MAX): Row[] {
  const lines = diff
    .replace(/^--- .*\n\+\+\+ .*\n(@@ -[01][, ].*\n)?/, '')
    .replace(/\n$/, '')
    .split('\n');
  const parts: Row[][] = [];
  let changed: Row[] = [];
  for (const line of lines) {
    const kind = KINDS[line.charAt(0)] ?? 'same';
    const row = { kind, text: kind === 'gap' ? '⋯' : line.replace(/^[-+ ]/, '') };
    if (kind === 'added' || kind === 'removed') changed.push(row);
    else {
      parts.push(compared(changed, deadline), [row]);
      changed = [];
    }
  }
  return [...parts, compared(changed, deadline)].flat();
}
