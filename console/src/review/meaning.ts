// The differences between two versions of a flag or a segment, in the sentences of the rule builder.
import { diffArrays } from 'diff';
import type { Schemas } from '../api/request';
import { TELLING_FIELDS, statementsOf, subjectOf, type Statement } from '../flags/statements';
import { sealedValues } from '../json/secret';
import { compact } from '../json/text';

export interface MeaningLine {
  kind: 'same' | 'added' | 'removed' | 'changed';
  text: string;
  /** What the sentence leaves out, such as the values that a list gains. */
  details: string[];
}

export interface Meaning {
  lines: MeaningLine[];
  /** Whether the lines say all that changes, so that nobody has to read the JSON. */
  isComplete: boolean;
}

/** Comparing more changed sentences than this would freeze the page. */
const EDITS_MAX = 500;

function wholeLine(kind: 'added' | 'removed', { text, lists }: Statement): MeaningLine {
  const details = lists
    .filter(({ values, named }) => values.length > named)
    .map(({ values, named }) => `${named > 0 ? 'The others' : 'They'} are ${values.slice(named).join(', ')}.`);
  return { kind, text, details };
}

function keptLine(old: Statement, { text, lists, segments }: Statement): MeaningLine {
  const details = lists.flatMap(({ attribute, values }, at) => {
    const earlier = old.lists[at]?.values ?? [];
    const place = lists.length > 1 ? ` in list ${at + 1} (${attribute})` : '';
    const say = (verb: string, some: string[], others: Set<string>): string[] => {
      const own = some.filter((value) => !others.has(value));
      return own.length > 0 ? [`${verb} ${own.join(', ')}${place}.`] : [];
    };
    return [...say('Adds', values, new Set(earlier)), ...say('Removes', earlier, new Set(values))];
  });
  const refreshed = segments.filter(({ copy }, at) => copy !== old.segments[at]?.copy);
  details.push(...refreshed.map(({ value }) => `The segment ${value} has other members.`));
  return { kind: details.length > 0 ? 'changed' : 'same', text, details };
}

/** Nothing unless the documents are flags or segments without secrets, and their sentences differ. */
export function meaningOf(before: string | undefined, after: string | undefined): Meaning | undefined {
  const documents = [before, after].map((text) => compact(text ?? '{}'));
  if (!documents.some((text) => TELLING_FIELDS.some((name) => text.includes(`"${name}":`)))) return undefined;
  const subject = documents.map(subjectOf).find(Boolean);
  if (!subject || documents.some((text) => !text.startsWith('{') || sealedValues(text).size > 0)) return undefined;
  const [old = [], next = []] = documents.map((text) => statementsOf(subject, text));
  const runs = diffArrays(old, next, { comparator: (a, b) => a.id === b.id, maxEditLength: EDITS_MAX }) ?? [];
  const isHandWritten = runs.some((run) => (run.added || run.removed) && run.value.some((one) => one.isHandWritten));
  const lines = runs.flatMap(({ added, removed, count }) => {
    if (added) return next.splice(0, count).map((one) => wholeLine('added', one));
    const earlier = old.splice(0, count);
    if (removed) return earlier.map((one) => wholeLine('removed', one));
    return next.splice(0, count).map((one, at) => keptLine(earlier[at] ?? one, one));
  });
  if (lines.every(({ kind }) => kind === 'same')) return undefined;
  // Percentages in another order read the same, and move users.
  const gone = new Set(lines.filter(({ kind }) => kind === 'removed').map(({ text }) => text));
  const readsSame = lines.some(({ kind, text }) => kind === 'added' && gone.has(text));
  // A value with these marks could pass for a part of its sentence.
  const isAmbiguous = documents.some((text) => /[“”]/.test(text));
  return { lines, isComplete: !isHandWritten && !readsSame && !isAmbiguous };
}

const hasLongNumber = (text = ''): boolean => /[\d.]{16}/.test(text.replace(/"[^"\\\n]*(?:\\.[^"\\\n]*)*"/g, ''));
const mayTell = (document: unknown): boolean =>
  document instanceof Object && TELLING_FIELDS.some((name) => name in document);

export function meaningOfEffect({ kind, action, before, after, text }: Schemas['Effect']): Meaning | undefined {
  if (kind !== 'config' || !text || ![before, after].some(mayTell)) return undefined;
  if ((before === undefined && action !== 'create') || (after === undefined && action !== 'delete')) return undefined;
  const [old, next] = [before, after].map((document) => JSON.stringify(document));
  // The documents of an effect went through `JSON.parse`, which rounds long numbers.
  return [text, old, next].some(hasLongNumber) ? undefined : meaningOf(old, next);
}
