// Merges two people's edits of a flag: rule by rule, and in a list value by value.
import { textAt } from '../json/text';
import { OPERATORS, conditionsOf, conditionsText, valuesOf, type Condition } from './conditions';
import { definitionOf, editsOf, targetingOf, writtenParts, type Definition } from './definition';
import { edited } from './layer';
import { branchesOf, branchesText, type Result } from './rules';

/** A rule as JSON text. */
interface Pair {
  test: string;
  result: string;
}

const CONFLICT = Symbol('conflict');

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** The value of the side that changed it. */
function changed<T>(origin: T, mine: T, theirs: T): T | typeof CONFLICT {
  if (isSame(mine, origin) || isSame(mine, theirs)) return theirs;
  return isSame(theirs, origin) ? mine : CONFLICT;
}

/** Their list, with my additions and without my removals. */
export function mergedValues(origin: string[], mine: string[], theirs: string[]): string[] {
  const old = new Set(origin);
  const own = new Set(mine);
  const kept = theirs.filter((value) => own.has(value) || !old.has(value));
  return [...new Set([...kept, ...mine.filter((value) => !old.has(value))])];
}

/** A test without its values. */
function shapeOf(test: string): string {
  const shapes = conditionsOf(test)?.map(({ attribute, operator, type, value }) =>
    OPERATORS[operator].takes === 'segment' ? [operator, value] : [attribute, operator, type],
  );
  return JSON.stringify(shapes ?? test);
}

function mergedCondition(origin: Condition, mine = origin, theirs = origin): Condition | typeof CONFLICT {
  const whole = changed(origin, mine, theirs);
  if (whole !== CONFLICT || OPERATORS[origin.operator].takes !== 'list') return whole;
  const values = mergedValues(valuesOf(origin), valuesOf(mine), valuesOf(theirs));
  return values.length > 0 ? { ...origin, value: values.join('\n') } : CONFLICT;
}

/** A rule is absent on a side that does not have it. */
function mergedPair(origin?: Pair, mine?: Pair, theirs?: Pair): Pair | undefined | typeof CONFLICT {
  const whole = changed(origin, mine, theirs);
  if (whole !== CONFLICT || !origin || !mine || !theirs) return whole;
  const result = changed(origin.result, mine.result, theirs.result);
  if (result === CONFLICT || [mine, theirs].some(({ test }) => shapeOf(test) !== shapeOf(origin.test))) return CONFLICT;
  const [old, own, other] = [origin, mine, theirs].map(({ test }) => conditionsOf(test));
  const conditions = old?.map((one, at) => mergedCondition(one, own?.[at], other?.[at]));
  return conditions?.every((one) => one !== CONFLICT) ? { test: conditionsText(conditions), result } : CONFLICT;
}

/** How an edited rule is recognised, from the surest sign to the weakest: its position. */
const SIGNS: ((pair: Pair, at: number) => string)[] = [
  ({ test, result }) => test + result,
  ({ test }) => test,
  ({ test, result }) => shapeOf(test) + result,
  ({ test }) => shapeOf(test),
  (_, at) => String(at),
];

/** The rules of one side in their order, under keys that are equal on all sides for the same rule. */
function keyed(origin: Pair[], side: Pair[]): Map<string, Pair> {
  const sources = side.map(() => -1);
  for (const sign of SIGNS) {
    const known = origin.map(sign);
    for (const [at, own] of side.map(sign).entries()) {
      if (sources[at] === -1) sources[at] = known.findIndex((one, from) => one === own && !sources.includes(from));
    }
  }
  const rules = new Map<string, Pair>();
  for (const [at, pair] of side.entries()) {
    const key = sources[at] === -1 ? `new ${pair.test}` : `old ${sources[at]}`;
    rules.set(rules.has(key) ? `${key} ${at}` : key, pair);
  }
  return rules;
}

/** The keys of `leading` in their order. Each further key stays before the one that follows it in `other`. */
function interleaved(leading: string[], other: string[]): string[] {
  const order = [...leading];
  let next = order.length;
  for (const key of other.toReversed()) {
    if (order.includes(key)) next = order.indexOf(key);
    else order.splice(next, 0, key);
  }
  return order;
}

function mergedRules(origin: Pair[], mine: Pair[], theirs: Pair[]): { pairs: string[]; hasConflict: boolean } {
  const old = keyed(origin, origin);
  const own = keyed(origin, mine);
  const other = keyed(origin, theirs);
  const orderOf = (side: Map<string, Pair>): string[] =>
    [...side.keys()].filter((key) => old.has(key) && own.has(key) && other.has(key));
  const [leading, following] = isSame(orderOf(own), orderOf(old)) ? [other, own] : [own, other];
  let hasConflict = changed(orderOf(old), orderOf(own), orderOf(other)) === CONFLICT;
  const pairs = interleaved([...leading.keys()], [...following.keys()]).flatMap((key) => {
    const both = mergedPair(old.get(key), own.get(key), other.get(key));
    hasConflict ||= both === CONFLICT;
    const pair = both === CONFLICT ? own.get(key) : both;
    return pair ? [pair.test, pair.result] : [];
  });
  return { pairs, hasConflict };
}

function partsOf(document: string): { rules: Pair[]; last?: string } {
  const { pairs, last } = branchesOf(targetingOf(document));
  return { rules: pairs.flatMap((test, at) => (at % 2 === 0 ? { test, result: pairs[at + 1] ?? 'null' } : [])), last };
}

/**
 * A form that began with `origin`, carried over to the document `theirs`. A conflict gets my version. The form must have
 * no fault, and the documents no copies of segments.
 */
export function merged(origin: string, form: Definition, theirs: string): { form: Definition; hasConflict: boolean } {
  const edits = editsOf(origin, form).filter(([path, text]) => textAt(origin, path) !== text);
  const mine = edited(origin, edits);
  const [old, own, other] = [partsOf(origin), partsOf(mine), partsOf(theirs)];
  const { pairs, hasConflict } = mergedRules(old.rules, own.rules, other.rules);
  // Without a last branch, everyone else gets the default variant.
  const restOf = (document: string): string => partsOf(document).last ?? textAt(document, ['defaultVariant']) ?? 'null';
  const rest = changed(restOf(origin), restOf(mine), restOf(theirs));
  const kept = rest === CONFLICT ? restOf(mine) : rest;
  const document = edited(theirs, edits);
  const last = kept === (textAt(document, ['defaultVariant']) ?? 'null') ? undefined : kept;
  const next = definitionOf(edited(document, [[['targeting'], branchesText({ pairs, last })]]));
  const isValueLost = edits.some(
    ([path, text]) => path[0] !== 'targeting' && changed(textAt(origin, path), text, textAt(theirs, path)) === CONFLICT,
  );
  // A result whose variant the other side has renamed or removed is chosen again.
  const written = [form, definitionOf(theirs)].flatMap(writtenParts);
  const checked = (result: Result): Result =>
    result.written && !written.includes(result.written) ? { choice: '' } : result;
  const rules = next.rules.map((rule) => ({ ...rule, result: checked(rule.result) }));
  return {
    form: { ...next, rules, fallback: checked(next.fallback) },
    hasConflict: hasConflict || rest === CONFLICT || isValueLost,
  };
}
