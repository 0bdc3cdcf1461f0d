// All that a flag or a segment says, as sentences that two versions can be compared by. A diff does not name the schema
// of its documents, so they are recognised by their shape. They may be layers, which have only some of the fields.
import { overlay } from '../json/merge';
import { jsonFields, nodeAt, parse, textAt, textOf } from '../json/text';
import { usersOf } from '../segments/segment';
import { counted } from '../ui/format';
import { OPERATORS, USER, conditionsOf, typeOf, valuesOf, type Condition } from './conditions';
import { targetingOf } from './definition';
import { killOf } from './kill';
import { branchesOf, isSplit, resultOf, rulesOf, type Result, type Rule, type Variant } from './rules';
import { DISABLED_MEANS, IN_CODE, VALUES_MAX, conditionWords, quoted, resultWords } from './words';

export interface ValueList {
  attribute?: string;
  values: string[];
  /** The number of values that the sentence names. */
  named: number;
}

export interface Statement {
  text: string;
  /** Statements with the same id differ at most in their lists and their copies of segments. */
  id: string;
  lists: ValueList[];
  segments: Condition[];
  /** Whether it has JsonLogic for which there are no words. */
  isHandWritten?: boolean;
}

export type Subject = 'flag' | 'segment';

/** A document without any of these fields is neither a flag nor a segment. */
export const TELLING_FIELDS = ['variants', 'targeting', 'users', 'condition'];
const SEGMENT_FIELDS = ['users', 'condition', 'attribute', 'description'];
const STATES = new Map([
  ['"ENABLED"', 'The flag is on.'],
  ['"DISABLED"', `The flag is disabled. ${DISABLED_MEANS} The rest applies once it is on.`],
]);

export function subjectOf(document: string): Subject | undefined {
  const { tree } = parse(document);
  const has = (type: string, ...path: string[]): boolean => nodeAt(tree, path)?.type === type;
  if (has('array', 'targeting', 'if') || has('array', 'targeting', 'fractional')) return 'flag';
  if (has('object', 'variants') && STATES.has(textAt(document, ['state']) ?? '')) return 'flag';
  if (jsonFields(document, tree).some(({ name }) => !SEGMENT_FIELDS.includes(name))) return undefined;
  return segmentStatements(document).size > 0 ? 'segment' : undefined;
}

const plain = (text: string, id = text): Statement => ({ text, id, lists: [], segments: [] });
const isList = ({ operator }: Condition): boolean => OPERATORS[operator].takes === 'list';

/** The clause that all conditions hold. */
function clauseOf(conditions: Condition[]): Statement {
  const lists = conditions.filter(isList).map((one) => ({
    attribute: one.attribute,
    values: typeOf(one) === 'text' ? valuesOf(one).map(quoted) : valuesOf(one),
    named: VALUES_MAX,
  }));
  return {
    text: conditions.map((one) => conditionWords(one)).join(' and '),
    id: JSON.stringify(conditions.map((one) => ({ ...one, copy: '', value: isList(one) ? '' : one.value }))),
    lists,
    segments: conditions.filter(({ copy }) => copy),
  };
}

function ruleStatement({ conditions, written, result }: Rule, at: number, variants: Variant[]): Statement {
  const clause = written ? plain('a hand-written condition holds', written) : clauseOf(conditions);
  return {
    ...clause,
    text: `Rule ${at + 1}: If ${clause.text}, users get ${resultWords(result, variants)}.`,
    id: clause.id + resultId(result),
    isHandWritten: !!(written ?? result.written),
  };
}

const resultId = ({ written, buckets, choice }: Result): string => JSON.stringify([written, buckets, choice]);

/** The variants that results name. A layer may inherit their values. */
function variantsIn(results: string[]): Variant[] {
  const nodes = results.flatMap((text) => {
    const { tree } = parse(text);
    return nodeAt(tree, ['fractional'])?.children?.map((bucket) => bucket.children?.[0]) ?? [tree];
  });
  const names = new Set(nodes.flatMap((node) => (node?.type === 'string' ? [String(node.value)] : [])));
  return [...names].map((name) => ({ id: `variant ${name}`, name, value: '' }));
}

/** Who gets what. `usual` is the default variant in words. */
function targetingStatements(document: string, usual: string): Statement[] {
  const { pairs, last } = branchesOf(targetingOf(document));
  const variants = variantsIn([...(last ? [last] : []), ...pairs.filter((_, at) => at % 2 === 1)]);
  const rules = rulesOf(pairs, variants);
  const statements = rules.map((rule, at) => ruleStatement(rule, at, variants));
  const everyone = rules.length > 0 ? 'Everyone else' : 'Everyone';
  if (last === undefined) return [...statements, plain(`${everyone} gets ${usual}.`, `fallback ${usual}`)];
  const fallback = resultOf(last, variants);
  const rest = plain(`${everyone} gets ${resultWords(fallback, variants)}.`, resultId(fallback));
  const undecided = isSplit(fallback) ? `Contexts without a ${USER}` : 'Contexts for which nothing is chosen';
  return [...statements, { ...rest, isHandWritten: !!fallback.written }, plain(`${undecided} get ${usual}.`)];
}

/** The statements for each field that has words. */
function flagStatements(layer: string): Map<string, Statement[]> {
  const told = new Map<string, Statement[]>();
  const { tree } = parse(layer);
  // The nulls of a layer keep the operators of its base out.
  const document = overlay(undefined, layer);
  const state = STATES.get(textAt(layer, ['state']) ?? '');
  const kill = killOf(document);
  const variants = nodeAt(tree, ['variants']);
  const isWhole = !!state && !!variants;
  if (state) told.set('state', kill && state === STATES.get('"ENABLED"') ? [] : [plain(state)]);
  if (isWhole || nodeAt(tree, ['targeting'])) {
    const own = nodeAt(tree, ['defaultVariant']);
    const usual = own?.type === 'string' ? String(own.value) : own || isWhole ? IN_CODE : 'the default variant';
    const killed = kill
      ? [plain(`The flag is killed: everyone gets ${kill.variant}. The rest applies once it is on.`)]
      : [];
    told.set('targeting', [...killed, ...targetingStatements(document, usual)]);
    if (!own || own.type === 'string' || own.type === 'null') told.set('defaultVariant', []);
  }
  if (variants?.type === 'object') {
    const values = jsonFields(layer, variants).map(({ name, value }) => `${name} is ${textOf(layer, value)}`);
    told.set('variants', [plain(`Variants: ${values.join(', ') || 'none'}.`)]);
  }
  return told;
}

/** An ordinary config can have the same shape, so the words are true of that too. */
function segmentStatements(document: string): Map<string, Statement[]> {
  const told = new Map<string, Statement[]>();
  const list = nodeAt(parse(document).tree, ['users']);
  if (list?.type === 'array' && list.children?.every(({ type }) => type === 'string')) {
    const values = (usersOf(document) ?? []).map(quoted);
    const count = plain(`The list has ${counted(values.length, 'user')}.`, 'users');
    told.set('users', [{ ...count, lists: [{ values, named: 0 }] }]);
  }
  const conditions = conditionsOf(overlay(undefined, textAt(document, ['condition']) ?? '{}'));
  if (conditions) {
    const clause = clauseOf(conditions);
    told.set('condition', [{ ...clause, text: `It matches if ${clause.text}.` }]);
  }
  return told;
}

/** The document must be a compact object. A field without words of its own is quoted, so none is left out. */
export function statementsOf(subject: Subject, document: string): Statement[] {
  const told = subject === 'flag' ? flagStatements(document) : segmentStatements(document);
  const others = jsonFields(document, parse(document).tree).filter(({ name }) => !told.has(name));
  return [
    ...[...told.values()].flat(),
    ...others.map(({ name, value }) => plain(`Its ${name} is ${textOf(document, value)}.`)),
  ];
}
