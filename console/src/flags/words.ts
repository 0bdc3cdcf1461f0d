// What a flag does, in plain words.
import { sealedValues } from '../json/secret';
import { textAt } from '../json/text';
import { counted } from '../ui/format';
import { USER } from './conditions';
import { definitionOf, isEnabled, resultsOf, type Definition } from './definition';
import { killOf } from './kill';
import { isSplit, nameOf, percentOf, type Variant } from './rules';

export const OFF_MEANS = 'Applications use the default value in their code.';
export const IN_CODE = 'the default in the code';

export function stateOf(document: string): string {
  if (isEnabled(document)) return killOf(document) ? 'Killed' : 'On';
  return textAt(document, ['state']) === '"DISABLED"' ? 'Off' : 'Unknown';
}

const choiceText = (variants: Variant[], id: string): string => nameOf(variants, id) ?? IN_CODE;

function targetingText({ variants, rules, fallback }: Definition): string {
  const shares = variants.filter(({ id }) => percentOf(fallback, id) !== '0');
  const rest = isSplit(fallback)
    ? shares.map(({ id, name }) => `${percentOf(fallback, id)}% ${name}`).join(', ')
    : fallback.written
      ? 'what a hand-written rule chooses'
      : choiceText(variants, fallback.choice);
  if (rules.length > 0) return `${counted(rules.length, 'rule')}, then ${rest}`;
  return isSplit(fallback) ? rest : `Everyone gets ${rest}`;
}

/** What users get, such as "2 rules, then 10% on, 90% off". */
export function servingOf(document: string): string {
  if (stateOf(document) === 'Off') return `Everyone gets ${IN_CODE}`;
  if (sealedValues(document).size > 0) return 'Has secrets';
  const kill = killOf(document);
  return kill ? `Everyone gets ${kill.variant}` : targetingText(definitionOf(document));
}

/** The state and what users get, with the contexts that percentages cannot place. */
export function outlineOf(document: string): string {
  const [state, form] = [stateOf(document), definitionOf(document)];
  const hasShares = state === 'On' && resultsOf(form).some(isSplit);
  const keyless = hasShares ? ` Without a ${USER}: ${choiceText(form.variants, form.undecided)}.` : '';
  return `${state}: ${servingOf(document)}.${keyless}`;
}
