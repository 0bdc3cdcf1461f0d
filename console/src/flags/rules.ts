// Targeting as ordered rules and a fallback: `{"if": [TEST, RESULT, …, FALLBACK]}`. A test or a result that the builder
// cannot show is kept as text. Results name variants by id, so that they follow a new name.
import { compact, nodeAt, parse, textOf } from '../json/text';
import { keepingUsers, type Bucket } from './buckets';
import { conditionsOf, conditionsText, type Condition } from './conditions';
import { referenceAt } from './references';

export interface Variant {
  /** Digits. */
  id: string;
  name: string;
  /** JSON text. */
  value: string;
}

// The choices of a result other than a variant: percentages, and the default in the application's code.
export const SPLIT = 'split';
export const CODE = 'code';

export interface Result {
  /** The id of a variant, `SPLIT` or `CODE`. */
  choice: string;
  /** The share of each variant, as it was typed. */
  percents?: Record<string, string>;
  /** The saved buckets. Another order would move users between variants. */
  buckets?: Bucket[];
  /** JsonLogic that takes the place of all of the above. */
  written?: string;
}

export interface Rule {
  id: number;
  conditions: Condition[];
  /** JsonLogic that takes the place of the conditions. */
  written?: string;
  result: Result;
}

/** The texts of a targeting: tests and results in turn, and the result for everyone else. */
export interface Branches {
  pairs: string[];
  last?: string;
}

export function branchesOf(targeting: string | undefined): Branches {
  if (targeting === undefined) return { pairs: [] };
  const { tree } = parse(targeting);
  const operands = tree?.children?.length === 1 ? nodeAt(tree, ['if']) : undefined;
  if (operands?.type !== 'array' || referenceAt(tree)) return { pairs: [], last: targeting };
  const pairs = (operands.children ?? []).map((node) => textOf(targeting, node));
  const last = pairs.length % 2 === 1 ? pairs.pop() : undefined;
  return { pairs, last: last === 'null' ? undefined : last };
}

export function branchesText({ pairs, last }: Branches): string | undefined {
  if (pairs.length === 0 && (last === undefined || last.startsWith('{'))) return last;
  return `{"if":[${[...pairs, ...(last ? [last] : [])].join()}]}`;
}

export const nameOf = (variants: Variant[], id: string): string | undefined =>
  variants.find((variant) => variant.id === id)?.name;
export const idOf = (variants: Variant[], name: unknown): string | undefined =>
  variants.find((variant) => variant.name === name)?.id;
export const percentOf = ({ percents }: Result, id: string): string => percents?.[id] ?? '0';
export const isSplit = ({ choice, written }: Result): boolean => choice === SPLIT && written === undefined;

/** The result with a typed share. Of two variants, the other one gets the rest. */
export function withPercent(result: Result, variants: Variant[], id: string, percent: string): Result {
  const hasRest = variants.length === 2 && /^\d+$/.test(percent) && Number(percent) <= 100;
  const rest = hasRest ? Object.fromEntries(variants.map((one) => [one.id, String(100 - Number(percent))])) : {};
  return { ...result, percents: { ...result.percents, ...rest, [id]: percent } };
}

const shareOf = (buckets: Bucket[], id: string): number =>
  buckets.reduce((sum, [own, percent]) => sum + (own === id ? percent : 0), 0);

export function resultFault(result: Result, variants: Variant[]): string | undefined {
  if (!isSplit(result)) return result.choice || result.written ? undefined : 'Choose what these users get.';
  const wrong = variants.find(({ id }) => !/^\d+$/.test(percentOf(result, id)));
  if (wrong) return `The percentage of ${wrong.name} is no whole number.`;
  const sum = variants.reduce((all, { id }) => all + Number(percentOf(result, id)), 0);
  return sum === 100 ? undefined : `The percentages add up to ${sum}, not to 100.`;
}

function bucketsOf(result: Result, variants: Variant[]): Bucket[] {
  const { buckets = [] } = result;
  const ids = variants.map(({ id }) => id);
  const share = (id: string): number => Number(percentOf(result, id));
  if (ids.every((id) => share(id) === shareOf(buckets, id))) return buckets.filter(([id]) => ids.includes(id));
  const added = ids.filter((id) => buckets.length === 0 || share(id) > 0);
  const order = new Set([...buckets.map(([id]) => id).filter((id) => ids.includes(id)), ...added]);
  return keepingUsers(
    buckets,
    [...order].map((id) => [id, share(id)]),
  );
}

/** The result must have no fault. */
export function resultText(result: Result, variants: Variant[]): string {
  if (!isSplit(result)) return result.written ?? JSON.stringify(nameOf(variants, result.choice) ?? null);
  const fractional = bucketsOf(result, variants).map(([id, percent]) => [nameOf(variants, id), percent]);
  return JSON.stringify({ fractional });
}

export function resultOf(text: string, variants: Variant[]): Result {
  const { tree } = parse(text);
  const buckets = nodeAt(tree, ['fractional'])?.children?.map(({ children: [name, weight] = [] }): Bucket => [
    idOf(variants, name?.value) ?? '',
    Number(weight?.value),
  ]);
  const percents = Object.fromEntries(variants.map(({ id }) => [id, String(shareOf(buckets ?? [], id))]));
  const result = buckets ? { choice: SPLIT, percents, buckets } : { choice: idOf(variants, tree?.value) ?? '' };
  const isExact = !resultFault(result, variants) && resultText(result, variants) === compact(text);
  return isExact ? result : { choice: '', written: text };
}

export function rulesOf(pairs: string[], variants: Variant[]): Rule[] {
  return pairs.flatMap((test, at) => {
    if (at % 2 === 1) return [];
    const conditions = conditionsOf(test);
    const result = resultOf(pairs[at + 1] ?? 'null', variants);
    return [conditions ? { id: at, conditions, result } : { id: at, conditions: [], written: test, result }];
  });
}

export function pairsOf(rules: Rule[], variants: Variant[]): string[] {
  return rules.flatMap(({ written, conditions, result }) => [
    written ?? conditionsText(conditions),
    resultText(result, variants),
  ]);
}
