// The document of a flag as the page shows it, and the edits that a changed form makes. Values stay JSON text.
import type { Node } from 'jsonc-parser';
import { editMerged } from '../editor/layer';
import { overlay } from '../json/merge';
import { compact, members, nodeAt, parse, setAt, textAt, textOf, type Path } from '../json/text';
import { keepingUsers, type Bucket } from './buckets';
import { killOf, killRule } from './kill';

export interface Variant {
  name: string;
  /** JSON text. */
  value: string;
  isDefault?: boolean;
  /** The share in percent, as it was typed. */
  percent: string;
  /** The position in the saved percentages. Another order would move users between variants. */
  rank?: number;
}

/** What the form of a flag edits. */
export interface Definition {
  variants: Variant[];
  /** `rule` is any rule that the fields for percentages cannot show. */
  targeting: 'none' | 'percentages' | 'rule';
  /** The saved rule, as JSON text. */
  rule?: string;
}

/** A value to set. Without a text, it is removed. */
export type Edit = [path: Path, text: string | undefined];

export const isEnabled = (document: string): boolean => nodeAt(parse(document).tree, ['state'])?.value === 'ENABLED';
export const isOn = (document: string): boolean => isEnabled(document) && !killOf(document);
export const switched = (on: boolean): Edit => [['state'], on ? '"ENABLED"' : '"DISABLED"'];

/** The names and percentages of a rule that is only a `fractional` by targeting key, with weights that add up to 100. */
function sharesOf(text: string, rule: Node | undefined, names: string[]): Map<string, string> | undefined {
  const buckets = rule?.children?.length === 1 ? nodeAt(rule, ['fractional']) : undefined;
  if (buckets?.type !== 'array') return undefined;
  const shares = new Map<string, string>();
  for (const { type, children: [name, weight, extra] = [] } of buckets.children ?? []) {
    const percent = weight ? textOf(text, weight) : '';
    const isKnown = name?.type === 'string' && names.includes(name.value);
    if (type !== 'array' || !isKnown || extra || !/^\d+$/.test(percent)) return undefined;
    shares.set(name.value, String(Number(shares.get(name.value) ?? 0) + Number(percent)));
  }
  return [...shares.values()].reduce((sum, percent) => sum + Number(percent), 0) === 100 ? shares : undefined;
}

/** Accepts any JSON: the document of an abstract environment may be incomplete. A killed flag shows its kept rule. */
export function definitionOf(document: string): Definition {
  const kill = killOf(document);
  const text = edited(document, kill ? [[['targeting'], kill.kept]] : []);
  const { tree } = parse(text);
  const [variants, targeting] = [members(text, nodeAt(tree, ['variants'])), nodeAt(tree, ['targeting'])];
  const rule = targeting && !['{}', 'null'].includes(textOf(text, targeting)) ? textOf(text, targeting) : undefined;
  const names = variants.map(({ name }) => name);
  const shares = sharesOf(text, targeting, names);
  const defaultVariant: unknown = nodeAt(tree, ['defaultVariant'])?.value;
  return {
    variants: variants.map(({ name, value }) => ({
      name,
      value: textOf(text, value),
      isDefault: name === defaultVariant,
      percent: shares ? (shares.get(name) ?? '0') : name === defaultVariant ? '100' : '0',
      rank: shares?.has(name) ? [...shares.keys()].indexOf(name) : undefined,
    })),
    targeting: shares ? 'percentages' : rule ? 'rule' : 'none',
    rule,
  };
}

export function defaultOf({ variants }: Definition): string | undefined {
  return variants.find(({ isDefault }) => isDefault)?.name;
}

/** Why a form gives no document. Whether the document is a valid flag, the server decides. */
export function faultOf({ variants, targeting }: Definition): string | undefined {
  for (const [at, { name, value, percent }] of variants.entries()) {
    if (!name) return `Variant ${at + 1} has no name.`;
    if (variants.findIndex((other) => other.name === name) < at) return `Two variants have the name ${name}.`;
    if (parse(value).fault) return `The value of ${name} is not JSON. A text needs double quotes.`;
    if (targeting === 'percentages' && !/^\d+$/.test(percent)) return `The percentage of ${name} is no whole number.`;
  }
  const sum = variants.reduce((all, { percent }) => all + Number(percent), 0);
  return targeting === 'percentages' && sum !== 100 ? `The percentages add up to ${sum}, not to 100.` : undefined;
}

function ruleOf(saved: Definition, { variants, targeting }: Definition): string | undefined {
  if (targeting !== 'percentages') return targeting === 'rule' ? saved.rule : undefined;
  const buckets = variants
    .filter(({ rank, percent }) => saved.targeting !== 'percentages' || rank !== undefined || Number(percent) > 0)
    .toSorted((a, b) => (a.rank ?? Number.MAX_SAFE_INTEGER) - (b.rank ?? Number.MAX_SAFE_INTEGER));
  const wanted = buckets.map(({ name, percent }): Bucket => [name, Number(percent)]);
  const earlier: Bucket[] = saved.targeting === 'percentages' && saved.rule ? JSON.parse(saved.rule).fractional : [];
  const renamed = earlier.map(([old, percent]): Bucket => {
    const rank = saved.variants.find(({ name }) => name === old)?.rank;
    return [variants.find((variant) => variant.rank === rank)?.name ?? old, percent];
  });
  return JSON.stringify({ fractional: keepingUsers(renamed, wanted) });
}

/** Only what the user changed, so that a merging layer inherits the rest. The form must have no fault. */
export function editsOf(saved: Definition, form: Definition): Edit[] {
  const valuesOf = ({ variants }: Definition): Map<string, string> =>
    new Map(variants.map(({ name, value }) => [name, compact(value)]));
  const [before, after] = [valuesOf(saved), valuesOf(form)];
  const names = [...new Set([...after.keys(), ...before.keys()])];
  const edits = names
    .filter((name) => before.get(name) !== after.get(name))
    .map((name): Edit => [['variants', name], after.get(name)]);
  if (defaultOf(form) !== defaultOf(saved)) edits.push([['defaultVariant'], JSON.stringify(defaultOf(form))]);
  const rule = ruleOf(saved, form);
  if (rule !== saved.rule) edits.push([['targeting'], rule]);
  return edits;
}

/** The edits of a form, for a flag that may be killed: it stays killed, and keeps the new rule. */
export function keepingKill(document: string, edits: Edit[]): Edit[] {
  const variant = killOf(document)?.variant;
  return edits.map(([path, text]) => [
    path,
    variant && path[0] === 'targeting' ? killRule({ variant, kept: text }) : text,
  ]);
}

export function edited(document: string, edits: Edit[]): string {
  return compact(edits.reduce((text, [path, value]) => setAt(text, path, value), document));
}

/** A merge patch that gives exactly `value`: it removes the members that only `below` has. */
function replacing(below: string | undefined, value: string): string {
  const { tree } = parse(value);
  if (below === undefined || tree?.type !== 'object') return value;
  return members(below, parse(below).tree).reduce((patch, { name, value: old }) => {
    const own = nodeAt(tree, [name]);
    return setAt(patch, [name], own ? replacing(textOf(below, old), textOf(value, own)) : 'null');
  }, value);
}

/** Makes edits in a layer that merges with the document `base`. Throws if such a layer cannot express a value. */
export function editedLayer(base: string | undefined, layer: string, edits: Edit[]): string {
  const apply = (text: string, [path, value]: Edit): string => {
    if (value === undefined) return editMerged(base, text, path, undefined);
    if (value === 'null' || overlay(undefined, value) !== compact(value)) {
      throw new Error(
        `A layer that overrides values cannot set null, as in ${path.at(-1)}. Replace the document in the editor.`,
      );
    }
    return setAt(text, path, replacing(base && textAt(base, path), value));
  };
  const next = edits.reduce(apply, layer);
  // The base can then get percentages while the flag is killed here.
  return compact(killOf(next) ? setAt(next, ['targeting', 'fractional'], 'null') : next);
}
