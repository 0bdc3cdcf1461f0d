// What a flag does and who is in a segment, in plain words.
import { sealedValues } from '../json/secret';
import { textAt } from '../json/text';
import { segmentOf, usersOf } from '../segments/segment';
import { counted } from '../ui/format';
import { OPERATORS, USER, typeOf, valuesOf, type Condition } from './conditions';
import { definitionOf, isEnabled, isOn, resultsOf, type Definition } from './definition';
import { killOf } from './kill';
import { isSplit, nameOf, percentOf, type Result, type Variant } from './rules';

export const DISABLED_MEANS = 'Applications use the default value in their code.';
export const IN_CODE = 'the default in the code';
/** The values of a list that a sentence names. */
export const VALUES_MAX = 10;

const hasSecrets = (document: string): boolean => sealedValues(document).size > 0;

export function stateOf(document: string): string {
  if (isEnabled(document)) return killOf(document) ? 'Killed' : 'On';
  return textAt(document, ['state']) === '"DISABLED"' ? 'Disabled' : 'Unknown';
}

const choiceText = (variants: Variant[], id: string): string => nameOf(variants, id) ?? IN_CODE;

export function resultWords(result: Result, variants: Variant[]): string {
  if (result.written) return 'what a hand-written rule chooses';
  if (!isSplit(result)) return choiceText(variants, result.choice);
  const shares = variants.filter(({ id }) => percentOf(result, id) !== '0');
  return shares.map(({ id, name }) => `${percentOf(result, id)}% ${name}`).join(', ');
}

function targetingText({ variants, rules, fallback }: Definition): string {
  const rest = resultWords(fallback, variants);
  if (rules.length > 0) return `${counted(rules.length, 'rule')}, then ${rest}`;
  return isSplit(fallback) ? rest : `Everyone gets ${rest}`;
}

export const quoted = (value: string): string => `“${value}”`;

function listWords(values: string[], max = VALUES_MAX): string {
  const more = values.length > max ? ` (and ${values.length - max} more)` : '';
  return values.slice(0, max).join(', ') + more;
}

export function conditionWords(condition: Condition, max = VALUES_MAX): string {
  const { label, takes } = OPERATORS[condition.operator];
  if (takes === 'segment') return `the user ${label} ${condition.value}`;
  const values = typeOf(condition) === 'text' ? valuesOf(condition).map(quoted) : valuesOf(condition);
  const meaning =
    takes === 'list' ? 'a number is compared as a number' : 'an empty text and false count as 0, and true as 1';
  const lenience = condition.isLenient ? ` (${meaning})` : '';
  return `${condition.attribute} ${label} ${listWords(values, max)}${lenience}`;
}

const testWords = ({ conditions, written }: { conditions: Condition[]; written?: string }): string =>
  written ? 'a hand-written condition holds' : conditions.map((one) => conditionWords(one)).join(' and ');

/** Who is in a segment. */
export function segmentInWords(document: string): string {
  const segment = segmentOf(document);
  if (segment.kind === 'condition') return `Users for whom ${testWords(segment)}.`;
  const users = usersOf(document) ?? [];
  if (users.length === 0) return 'Nobody: the list is empty.';
  return `Users whose ${segment.attribute} is one of ${listWords(users.map(quoted))}.`;
}

/** A sentence for what a list gains, and one for what it loses. */
function listChangeInWords(before: string[], after: string[]): string[] {
  const say = (verb: string, values: string[], others: Set<string>): string[] => {
    const own = values.filter((value) => !others.has(value));
    return own.length > 0 ? [`${verb} ${listWords(own.map(quoted))}.`] : [];
  };
  return [...say('Adds', after, new Set(before)), ...say('Removes', before, new Set(after))];
}

/** Who joins and who leaves a segment. Empty unless both documents have a list. */
export function audienceChangeInWords(before: string, after: string): string[] {
  const [old, next] = [usersOf(before), usersOf(after)];
  return old && next ? listChangeInWords(old, next) : [];
}

/** A sentence for each rule, also of a flag that is killed or disabled. */
export function rulesInWords(document: string): string[] {
  if (hasSecrets(document)) return [];
  const { rules, variants } = definitionOf(document);
  return rules.map((rule) => `If ${testWords(rule)}, users get ${resultWords(rule.result, variants)}.`);
}

/** What users get, such as "2 rules, then 10% on, 90% off". */
export function servingOf(document: string): string {
  if (stateOf(document) === 'Disabled') return `Everyone gets ${IN_CODE}`;
  if (hasSecrets(document)) return 'Has secrets';
  const kill = killOf(document);
  return kill ? `Everyone gets ${kill.variant}` : targetingText(definitionOf(document));
}

/** As `servingOf`, for a cell. The whole sentence for a flag that is disabled would not fit. */
export const servingInBrief = (document: string): string =>
  stateOf(document) === 'Disabled' ? 'Default in code' : servingOf(document);

/** What users get, with the contexts that percentages cannot place. */
export function servingInFull(document: string): string {
  const serving = servingOf(document);
  if (!isOn(document) || hasSecrets(document)) return serving;
  const form = definitionOf(document);
  if (!resultsOf(form).some(isSplit)) return serving;
  return `${serving}. Where percentages decide, contexts without a ${USER} get ${choiceText(form.variants, form.undecided)}.`;
}

/** Which environments get a new flag or segment that is written to these roots. */
export function reachInWords(environments: { name: string; base?: string | null }[], roots: string[]): string {
  const names = environments.map(({ name }) => name);
  const skipped = environments.find(({ name, base }) => !roots.includes(name) && !names.includes(base ?? ''))?.name;
  const reach = `It will be in ${names.filter((name) => name !== skipped).join(', ')}.`;
  return skipped ? `${reach} The environment ${skipped} is empty, and is left out.` : reach;
}

/** The whole flag: its outline, and its numbered rules. */
export function flagInWords(document: string): string[] {
  return [outlineOf(document), ...rulesInWords(document).map((words, at) => `Rule ${at + 1}: ${words}`)];
}

/** What a step sets, for the title of its request. */
export function stepTitleOf(after: string): string {
  const targeting = targetingText(definitionOf(after));
  return isOn(after) ? targeting : `${targeting}, but the flag stays ${stateOf(after).toLowerCase()}`;
}

/** The state and what users get, now and once the flag is on, with the contexts that percentages cannot place. */
export function outlineOf(document: string): string {
  const state = stateOf(document);
  const form = definitionOf(document);
  const now = `${state}: ${servingOf(document)}.`;
  if (hasSecrets(document)) return now;
  const later = state === 'On' ? '' : ` Once it is on: ${targetingText(form)}.`;
  const keyless = resultsOf(form).some(isSplit)
    ? ` Without a ${USER}: ${choiceText(form.variants, form.undecided)}.`
    : '';
  return `${now}${later}${keyless}`;
}
