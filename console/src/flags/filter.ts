// Which flags the list shows. A flag is judged by its documents in all shown environments.
import type { Layer } from '../config/source';
import { stringOf } from '../json/lines';
import { masked } from '../json/secret';
import { jsonFields, nodeAt, parse, textOf } from '../json/text';
import { hasWords } from '../ui/textFilter';
import { stateOf } from './words';

const DAY_MS = 86_400_000;

export const STATES: [value: string, text: string][] = [
  ['on', 'On'],
  ['killed', 'Killed'],
  ['disabled', 'Disabled'],
];

export const AGES: [value: string, text: string, holds: (days: number) => boolean][] = [
  ['within-1d', 'In the last 24 hours', (days) => days <= 1],
  ['within-7d', 'In the last 7 days', (days) => days <= 7],
  ['over-30d', 'Over 30 days ago', (days) => days > 30],
  ['over-90d', 'Over 90 days ago', (days) => days > 90],
  ['over-365d', 'Over a year ago', (days) => days > 365],
];

/** An empty member lets every flag pass. */
export interface FlagFilter {
  text: string;
  /** A value of `STATES`, which one environment must have. */
  state: string;
  /** A value of `AGES`, for the last change in any environment. */
  age: string;
}

/** The description, and each entry of the metadata as `name: value`. Secrets are masked. */
export function notesOf(document: string): string[] {
  const { tree } = parse(document);
  const plain = (json: string): string => stringOf(json) ?? masked(json);
  const description = nodeAt(tree, ['description']);
  const metadata = jsonFields(document, nodeAt(tree, ['metadata']));
  return [
    description ? plain(textOf(document, description)) : '',
    ...metadata.map(({ name, value }) => `${name}: ${plain(textOf(document, value))}`),
  ].filter(Boolean);
}

export const lastChangeOf = (configs: Layer[]): number =>
  Math.max(...configs.map(({ meta }) => Date.parse(meta.updated_at)));

export function matchesFlag({ text, state, age }: FlagFilter, key: string, configs: Layer[], now: number): boolean {
  const holds = AGES.find(([value]) => value === age)?.[2];
  const documents = [...new Set(configs.map((config) => config.text))];
  return (
    (!holds || holds((now - lastChangeOf(configs)) / DAY_MS)) &&
    (!state || documents.some((document) => stateOf(document).toLowerCase() === state)) &&
    (!text || hasWords(text, [key, ...documents.flatMap(notesOf)]))
  );
}
