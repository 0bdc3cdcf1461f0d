// The document of a flag as its form shows it, and the edits that a changed form makes.
import { compact, jsonFields, nodeAt, parse, textAt, textOf } from '../json/text';
import { conditionsFault, type Condition } from './conditions';
import { killOf, killRule, offVariantOf } from './kill';
import type { Edit } from './layer';
import {
  CODE,
  branchesOf,
  branchesText,
  idOf,
  isSplit,
  nameOf,
  pairsOf,
  percentOf,
  resultFault,
  resultOf,
  resultText,
  rulesOf,
  type Result,
  type Rule,
  type Variant,
} from './rules';

export interface Definition {
  variants: Variant[];
  rules: Rule[];
  /** What everyone gets whom no rule matches. */
  fallback: Result;
  /** The id of the variant, or `CODE`, for a context for which percentages or JsonLogic choose nothing. */
  undecided: string;
}

export const isEnabled = (document: string): boolean => textAt(document, ['state']) === '"ENABLED"';
export const isOn = (document: string): boolean => isEnabled(document) && !killOf(document);

/** The targeting as JSON text. For a killed flag, it is the one that is kept. */
export function targetingOf(document: string): string | undefined {
  const kill = killOf(document);
  const rule = kill ? kill.kept : textAt(document, ['targeting']);
  return rule && !['{}', 'null'].includes(compact(rule)) ? rule : undefined;
}

export const resultsOf = ({ rules, fallback }: Definition): Result[] => [...rules.map((one) => one.result), fallback];

export const mayBeUndecided = (form: Definition): boolean =>
  resultsOf(form).some((result) => isSplit(result) || result.written !== undefined);

/** Accepts any JSON: the document of an abstract environment may be incomplete. */
export function definitionOf(document: string): Definition {
  const { tree } = parse(document);
  const variants = jsonFields(document, nodeAt(tree, ['variants'])).map(({ name, value }, at) => ({
    id: String(at),
    name,
    value: textOf(document, value),
  }));
  const undecided = idOf(variants, nodeAt(tree, ['defaultVariant'])?.value) ?? CODE;
  const { pairs, last } = branchesOf(targetingOf(document));
  const fallback = last === undefined ? { choice: undecided } : resultOf(last, variants);
  const saved = { variants, rules: rulesOf(pairs, variants), fallback, undecided };
  // The first percentages must not give the feature to every context that they cannot place.
  return mayBeUndecided(saved) ? saved : { ...saved, undecided: idOf(variants, offVariantOf(document)) ?? undecided };
}

export function isUsed(form: Definition, id: string): boolean {
  const serves = (result: Result): boolean =>
    isSplit(result) ? Number(percentOf(result, id)) !== 0 : result.choice === id;
  return resultsOf(form).some(serves) || (mayBeUndecided(form) && form.undecided === id);
}

/** The variant named `off`, or else one that is `false`. */
export const offVariantIn = ({ variants }: Definition): Variant | undefined =>
  variants.find(({ name }) => name === 'off') ?? variants.find(({ value }) => value.trim() === 'false');

/**
 * The form with a further rule. The first rule turns everyone else off, unless the flag is on: its users must not lose a
 * feature without anybody's choice.
 */
export function withRule(form: Definition, condition: Condition, isLive: boolean): Definition {
  const { rules, variants, fallback } = form;
  const id = Math.max(-1, ...rules.map((rule) => rule.id)) + 1;
  const off = offVariantIn(form);
  const turnsOff = off && !isLive && rules.length === 0 && nameOf(variants, fallback.choice) !== undefined;
  return {
    ...form,
    rules: [...rules, { id, conditions: [condition], result: { choice: '' } }],
    fallback: turnsOff ? { choice: off.id } : fallback,
  };
}

/** The variant that everyone gets although there are rules. */
export function onlyVariantOf(form: Definition): Variant | undefined {
  const isOnly = ({ id }: Variant): boolean => resultsOf(form).every(({ choice }) => choice === id);
  return form.rules.length > 0 ? form.variants.find(isOnly) : undefined;
}

/** The tests and results that the builder cannot show. */
export function writtenParts(form: Definition): string[] {
  return [...form.rules, ...resultsOf(form)].flatMap(({ written }) => written ?? []);
}

/** Why a form gives no document. Whether the document is a valid flag, the server decides. */
export function faultOf(form: Definition): string | undefined {
  const { variants, rules, fallback, undecided } = form;
  for (const [at, { name, value }] of variants.entries()) {
    if (!name) return `Variant ${at + 1} has no name.`;
    if (variants.findIndex((other) => other.name === name) < at) return `Two variants have the name ${name}.`;
    if (parse(value).fault) return `The value of ${name} is not JSON. A text needs double quotes.`;
  }
  for (const [at, { conditions, result }] of rules.entries()) {
    const fault = conditionsFault(conditions) ?? resultFault(result, variants);
    if (fault) return `Rule ${at + 1}: ${fault}`;
  }
  if (mayBeUndecided(form) && fallback.choice === CODE && undecided !== CODE) {
    return 'The default in the code is only possible for both: everyone else, and contexts that get no variant.';
  }
  return resultFault(fallback, variants);
}

function choosing(form: Definition): { targeting?: string; defaultVariant?: string } {
  const { variants, rules, fallback, undecided } = form;
  const id = mayBeUndecided(form) ? undecided : fallback.choice;
  const last = fallback.choice === id ? undefined : resultText(fallback, variants);
  return {
    targeting: branchesText({ pairs: pairsOf(rules, variants), last }),
    defaultVariant: JSON.stringify(nameOf(variants, id)),
  };
}

/** Only what the user changed, so that a merging layer inherits the rest. The form must have no fault. */
export function editsOf(document: string, form: Definition): Edit[] {
  const valuesOf = ({ variants }: Definition): Map<string, string> =>
    new Map(variants.map(({ name, value }) => [name, compact(value)]));
  const saved = definitionOf(document);
  const before = valuesOf(saved);
  const after = valuesOf(form);
  const edits = [...new Set([...after.keys(), ...before.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map((name): Edit => [['variants', name], after.get(name)]);
  const old = choosing(saved);
  const next = choosing(form);
  const isDefaultLost = !after.has(nodeAt(parse(document).tree, ['defaultVariant'])?.value) && edits.length > 0;
  if (old.targeting === next.targeting && old.defaultVariant === next.defaultVariant && !isDefaultLost) return edits;
  // Rules rely on their default variant, so a layer must not inherit another one later.
  if (old.defaultVariant ?? next.defaultVariant) edits.push([['defaultVariant'], next.defaultVariant]);
  if (next.targeting !== targetingOf(document)) edits.push([['targeting'], next.targeting]);
  return edits;
}

/** The edits of a form, for a flag that may be killed: it stays killed, and keeps the new rules. */
export function keepingKill(document: string, form: Definition): Edit[] {
  const kill = killOf(document);
  const edits = editsOf(document, form);
  if (!kill) return edits;
  const variant = nameOf(form.variants, idOf(definitionOf(document).variants, kill.variant) ?? '') ?? kill.variant;
  const own = edits.find(([[name]]) => name === 'targeting');
  if (!own && variant === kill.variant) return edits;
  const rule = killRule(own ? { variant, kept: own[1] } : { ...kill, variant });
  return [...edits.filter((edit) => edit !== own), [['targeting'], rule]];
}
