// The conditions of the rule builder, and their JsonLogic. A condition is read only if writing it gives the same text.
import type { Node } from 'jsonc-parser';
import { detected } from '../editor/entry';
import { NUMBER, compact, jsonFields, nodeAt, parse, textOf } from '../json/text';
import { referenceAt, referenceText } from './references';

export const USER = 'targetingKey';

interface OperatorForm {
  label: string;
  takes: 'value' | 'list' | 'text' | 'number' | 'version' | 'segment';
}

export const OPERATORS = {
  '===': { label: 'is', takes: 'value' },
  '!==': { label: 'is not', takes: 'value' },
  '==': { label: 'is, in any type', takes: 'value' },
  '!=': { label: 'is not, in any type', takes: 'value' },
  in: { label: 'is one of', takes: 'list' },
  'not in': { label: 'is not one of', takes: 'list' },
  starts_with: { label: 'starts with', takes: 'text' },
  ends_with: { label: 'ends with', takes: 'text' },
  '<': { label: 'is less than', takes: 'number' },
  '<=': { label: 'is at most', takes: 'number' },
  '>': { label: 'is more than', takes: 'number' },
  '>=': { label: 'is at least', takes: 'number' },
  'version =': { label: 'is version', takes: 'version' },
  'version <': { label: 'is a version before', takes: 'version' },
  'version <=': { label: 'is at most version', takes: 'version' },
  'version >': { label: 'is a version after', takes: 'version' },
  'version >=': { label: 'is at least version', takes: 'version' },
  'in segment': { label: 'is in the segment', takes: 'segment' },
  'not in segment': { label: 'is not in the segment', takes: 'segment' },
} satisfies Record<string, OperatorForm>;

export type Operator = keyof typeof OPERATORS;

export type ValueType = 'text' | 'number' | 'boolean';

export interface Condition {
  /** Does not count for a segment. */
  attribute: string;
  operator: Operator;
  /** Counts only if the operator takes a value or a list. With `auto`, the value decides. */
  type: ValueType | 'auto';
  /** As it was typed. A list has one value on each line. For a segment, it is the name. */
  value: string;
  /**
   * A saved comparison of numbers in which an empty text or a boolean may match, or a saved list of texts that the
   * number 0 matches. It keeps its text until it is edited.
   */
  isLenient?: boolean;
  /** The saved copy of the segment, as JSON text. */
  copy?: string;
}

export const BLANK: Condition = { attribute: '', operator: '===', type: 'auto', value: '' };

const WHOLE = String.raw`(0|[1-9]\d*)`;
const VERSION = new RegExp(String.raw`^[vV]?${WHOLE}(\.${WHOLE}(\.${WHOLE}(-[\dA-Za-z.-]+)?(\+[\dA-Za-z.-]+)?)?)?$`);

/** Whether the condition holds for a context that lacks the attribute. */
export const holdsWithout = ({ operator }: Condition): boolean => ['!==', '!=', 'not in'].includes(operator);

const isInexact = (number: string): boolean => Math.abs(Number(number)) > Number.MAX_SAFE_INTEGER;

/** The type that the values have without a choice, as in the form of a config. */
export function detectedType(condition: Condition): ValueType {
  const values = valuesOf(condition);
  if (condition.attribute === USER || values.length === 0) return 'text';
  if (values.every((value) => detected(value) === 'number' && !isInexact(value))) return 'number';
  return OPERATORS[condition.operator].takes === 'value' && detected(condition.value) === 'boolean'
    ? 'boolean'
    : 'text';
}

export function typeOf(condition: Condition): ValueType {
  const { takes } = OPERATORS[condition.operator];
  if (takes !== 'value' && takes !== 'list') return takes === 'number' ? 'number' : 'text';
  return condition.type === 'auto' ? detectedType(condition) : condition.type;
}

export function linesOf(text: string): string[] {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.filter(Boolean);
}

export function valuesOf({ operator, value }: Condition): string[] {
  return OPERATORS[operator].takes === 'list' ? linesOf(value) : [value].filter(Boolean);
}

export function attributeFault({ attribute, operator }: Condition): string | undefined {
  if (OPERATORS[operator].takes === 'segment') return undefined;
  if (!attribute) return 'Name an attribute, such as email.';
  return attribute === attribute.trim() ? undefined : 'The attribute starts or ends with a space.';
}

export function valueFault(condition: Condition): string | undefined {
  const { takes } = OPERATORS[condition.operator];
  const type = typeOf(condition);
  const values = valuesOf(condition);
  if (values.length === 0) return takes === 'segment' ? 'Choose a segment.' : 'Enter a value.';
  if (values.some((value) => /[\r\n]/.test(value)))
    return 'The value has several lines. For a list, choose “is one of”.';
  if (takes === 'version') return VERSION.test(condition.value) ? undefined : 'Write a version such as 1.10.0.';
  if (type === 'text') return undefined;
  if (takes !== 'number' && condition.attribute === USER) return `A ${USER} is always text. Choose the type Text.`;
  if (type === 'boolean') {
    if (takes === 'list') return 'A list has texts or numbers. Choose another type.';
    return ['true', 'false'].includes(condition.value) ? undefined : 'Write true or false.';
  }
  const wrong = values.find((value) => !NUMBER.test(value));
  if (wrong) return `“${wrong}” is no number.`;
  const large = takes !== 'number' && values.find(isInexact);
  return large ? `${large} is too large to compare exactly. Use text, here and in the application.` : undefined;
}

export const conditionsFault = (conditions: Condition[]): string | undefined =>
  conditions.map((one) => attributeFault(one) ?? valueFault(one)).find(Boolean);

/** JsonLogic compares null, false and a blank text as 0, and true as 1. */
function numberText({ attribute, operator, value, isLenient }: Condition): string {
  const limit = Number(value);
  const subject = JSON.stringify({ var: attribute });
  const isPassed = (number: number): boolean => (operator.startsWith('<') ? number < limit : number > limit);
  const test = `{"${operator}":[${subject},${value}]}`;
  if (isLenient && isPassed(0)) return `{"${operator}":[${JSON.stringify({ var: [attribute, 'missing'] })},${value}]}`;
  if (isLenient || ![0, 1].some((number) => isPassed(number) || (operator.endsWith('=') && number === limit))) {
    return test;
  }
  // `cat` is empty for null and a blank text. It comes last, because it fails for booleans, arrays and objects.
  return `{"and":[${test},{"!==":[${subject},true]},{"!==":[${subject},false]},{"cat":[${subject},""]}]}`;
}

/**
 * `in` compares a number as a number, so that 0 equals any text. `cat` makes text of it, but fails for booleans, arrays
 * and objects, which the tests before it rule out. The server writes the same form in `exact_copy.rs`.
 */
const textListText = (subject: string, values: string): string =>
  `{"and":[{"==":[${subject},${subject}]},{"!==":[${subject},true]},{"!==":[${subject},false]},{"in":[{"cat":[${subject}]},${values}]}]}`;

function conditionText(condition: Condition): string {
  const { operator, attribute } = condition;
  const { takes } = OPERATORS[operator];
  if (takes === 'number') return numberText(condition);
  if (takes === 'segment') {
    const reference = referenceText(condition.value, condition.copy);
    return operator === 'in segment' ? reference : `{"!":${reference}}`;
  }
  const isText = typeOf(condition) === 'text';
  const values = valuesOf(condition).map((one) => (isText ? JSON.stringify(one) : one));
  const subject = JSON.stringify({ var: attribute });
  if (takes === 'version') return `{"sem_ver":[${subject},"${operator.replace('version ', '')}",${values.join()}]}`;
  if (takes !== 'list') return `{"${operator}":[${subject},${values.join()}]}`;
  const list = `[${values.join()}]`;
  const isExact = isText && attribute !== USER && !condition.isLenient;
  const test = isExact ? textListText(subject, list) : `{"in":[${subject},${list}]}`;
  return operator === 'in' ? test : `{"!":${test}}`;
}

/** The test that all conditions hold. They must have no fault. */
export function conditionsText(conditions: Condition[]): string {
  const texts = conditions.map(conditionText).join();
  return conditions.length === 1 ? texts : `{"and":[${texts}]}`;
}

function guess(text: string, node: Node): Condition | undefined {
  const negated = nodeAt(node, ['!']);
  const reference = referenceAt(negated ?? node);
  if (reference) {
    const copy = compact(textOf(text, reference.copy));
    return { ...BLANK, operator: negated ? 'not in segment' : 'in segment', value: reference.name, copy };
  }
  const [operation] = jsonFields(text, nodeAt(negated, ['and', 3]) ?? negated ?? node);
  const [subject, second, third] = operation?.value.children ?? [];
  const name = negated ? 'not in' : operation?.name === 'sem_ver' ? `version ${second?.value}` : operation?.name;
  const operator = (Object.keys(OPERATORS) as Operator[]).find((known) => known === name);
  const path = nodeAt(nodeAt(subject, ['cat', 0]) ?? subject, ['var']);
  const attribute: unknown = (path?.children?.[0] ?? path)?.value;
  const operand = third ?? second;
  if (!operator || !operand || typeof attribute !== 'string') return undefined;
  const items = operand.children ?? [operand];
  const value = items.map((item) => (item.type === 'string' ? item.value : textOf(text, item))).join('\n');
  const type = items[0]?.type;
  return { attribute, operator, value, type: type === 'number' || type === 'boolean' ? type : 'text' };
}

function conditionOf(text: string, node: Node): Condition | undefined {
  const textList = nodeAt(node, ['and', 3, 'in']) && nodeAt(node, ['and', 3]);
  const found = guess(text, textList ?? nodeAt(node, ['and', 0]) ?? node);
  if (!found || attributeFault(found) || valueFault(found)) return undefined;
  const saved = compact(textOf(text, node));
  return [found, { ...found, isLenient: true }].find((one) => conditionText(one) === saved);
}

/** The conditions of a test; nothing if the builder cannot show exactly this test. */
export function conditionsOf(text: string): Condition[] | undefined {
  const { tree } = parse(text);
  const only = tree && conditionOf(text, tree);
  const conditions = only
    ? [only]
    : (nodeAt(tree, ['and'])?.children ?? []).flatMap((node) => conditionOf(text, node) ?? []);
  return conditions.length > 0 && conditionsText(conditions) === compact(text) ? conditions : undefined;
}
