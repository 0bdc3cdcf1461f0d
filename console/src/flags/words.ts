// What a flag does, in plain words.
import { sealedValues } from '../json/secret';
import { textAt } from '../json/text';
import { counted } from '../ui/format';
import { OPERATORS, USER, typeOf, valuesOf, type Condition } from './conditions';
import { definitionOf, isEnabled, isOn, resultsOf, type Definition } from './definition';
import { killOf } from './kill';
import { isSplit, nameOf, percentOf, type Result, type Variant } from './rules';

export const OFF_MEANS = 'Applications use the default value in their code.';
export const IN_CODE = 'the default in the code';
/** The values of a list that a sentence names. */
const VALUES_MAX = 10;

const hasSecrets = (document: string): boolean => sealedValues(document).size > 0;

export function stateOf(document: string): string {
  if (isEnabled(document)) return killOf(document) ? 'Killed' : 'On';
  return textAt(document, ['state']) === '"DISABLED"' ? 'Off' : 'Unknown';
}

const choiceText = (variants: Variant[], id: string): string => nameOf(variants, id) ?? IN_CODE;

function resultWords(result: Result, variants: Variant[]): string {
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

function conditionWords(condition: Condition): string {
  const values = valuesOf(condition).map((value) => (typeOf(condition) === 'text' ? `“${value}”` : value));
  const more = values.length > VALUES_MAX ? ` (and ${values.length - VALUES_MAX} more)` : '';
  const lenience = condition.isLenient ? ' (an empty text and false count as 0, and true as 1)' : '';
  return `${condition.attribute} ${OPERATORS[condition.operator].label} ${values.slice(0, VALUES_MAX).join(', ')}${more}${lenience}`;
}

/** A sentence for each rule, also of a flag that is killed or off. */
export function rulesInWords(document: string): string[] {
  if (hasSecrets(document)) return [];
  const { rules, variants } = definitionOf(document);
  return rules.map(({ conditions, written, result }) => {
    const test = written ? 'a hand-written condition holds' : conditions.map(conditionWords).join(' and ');
    return `If ${test}, users get ${resultWords(result, variants)}.`;
  });
}

/** What users get, such as "2 rules, then 10% on, 90% off". */
export function servingOf(document: string): string {
  if (stateOf(document) === 'Off') return `Everyone gets ${IN_CODE}`;
  if (hasSecrets(document)) return 'Has secrets';
  const kill = killOf(document);
  return kill ? `Everyone gets ${kill.variant}` : targetingText(definitionOf(document));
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
