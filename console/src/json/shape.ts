// What a JSON Schema says about one value, for forms and completion. The server does the validation.
import type { Node } from 'jsonc-parser';
import { jsonFields, nodeAt, parse, stepsOf, textOf, type Path } from './text';

export interface Shape {
  /** The JSON Schema type, if there is exactly one besides null. */
  type?: string;
  /** Whether null is allowed besides the values that the rest describes. */
  isNullable?: boolean;
  format?: string;
  description?: string;
  /** The allowed values besides null, as JSON text. */
  choices?: string[];
  /** The default, as JSON text. */
  preset?: string;
  minimum?: string;
  maximum?: string;
  /** The exclusive limits. */
  above?: string;
  below?: string;
  minLength?: string;
  maxLength?: string;
  required: string[];
  properties: Map<string, () => Shape>;
  items?: () => Shape;
  /** The shape of fields that `properties` lacks; `false` if there may be none. */
  others?: (() => Shape) | false;
  /** Whether the schema has several alternatives besides null, which a form cannot show. */
  isOpaque?: boolean;
  firstAlternative?: Shape;
  /** Whether the value has `x-secret`. */
  isSecret?: boolean;
  /** Of a whole schema: whether `x-secret` occurs anywhere, also in a keyword that is not read here. */
  hasSecrets?: boolean;
}

/** A schema version, and those that it refers to by `name` or `name@version`. */
export interface SchemaSource {
  text: string;
  uses: Map<string, SchemaSource>;
}

export const ANY: Shape = { required: [], properties: new Map() };
/** References and `allOf` are followed this deep. A schema may refer to itself. */
const DEPTH_MAX = 16;

const trees = new WeakMap<SchemaSource, Node | undefined>();

function treeOf(source: SchemaSource): Node | undefined {
  if (!trees.has(source)) trees.set(source, parse(source.text).tree);
  return trees.get(source);
}

function follow(source: SchemaSource, reference: string, depth: number): Shape {
  const [name = '', fragment = ''] = reference.split('#');
  const target = name ? source.uses.get(name.replace(/^schema:/, '')) : source;
  if (!target || (fragment && !fragment.startsWith('/'))) return ANY;
  let node = treeOf(target);
  for (const step of stepsOf(decodeURIComponent(fragment))) {
    node = nodeAt(node, [node?.type === 'array' ? Number(step) : step]);
  }
  return read(target, node, depth + 1);
}

/** What `type` and `enum` allow, with null apart from the rest. */
function allowed(types?: string[], values?: string[]): Pick<Shape, 'type' | 'choices' | 'isNullable'> {
  const [type, second] = types?.filter((one) => one !== 'null') ?? [];
  const choices = values?.filter((one) => one !== 'null');
  const lists = [types, values].filter((list) => list !== undefined);
  const hasNull = lists.length > 0 ? lists.every((list) => list.includes('null')) : undefined;
  if (hasNull && (choices?.length === 0 || (types && !type))) return { type: 'null' };
  return { type: second ? undefined : type, choices, isNullable: hasNull };
}

/** The alternatives of `anyOf` or `oneOf`. Generators write an optional value as a choice between it and null. */
function either(all: Shape[]): Shape {
  const rest = all.filter(({ type }) => type !== 'null');
  const [first] = rest;
  if (!first) return all[0] ?? ANY;
  const isNullable = rest.length < all.length || rest.some((one) => one.isNullable) || undefined;
  if (rest.length === 1) return { ...first, isNullable };
  // The server seals a value that any alternative marks.
  const shared = { ...ANY, isNullable, isSecret: rest.some((one) => one.isSecret) || undefined };
  return rest.every(({ choices }) => choices)
    ? { ...shared, choices: rest.flatMap(({ choices }) => choices ?? []) }
    : { ...shared, isOpaque: true, firstAlternative: first };
}

function read(source: SchemaSource, node: Node | undefined, depth: number): Shape {
  if (node?.type !== 'object' || depth > DEPTH_MAX) return ANY;
  const get = (keyword: string): Node | undefined => nodeAt(node, [keyword]);
  const raw = (value?: Node): string | undefined => value && textOf(source.text, value);
  const string = (value?: Node): string | undefined => (value?.type === 'string' ? String(value.value) : undefined);
  const number = (value?: Node): string | undefined => (value?.type === 'number' ? raw(value) : undefined);
  const lazy = (value?: Node): (() => Shape) | undefined =>
    value?.type === 'object' ? () => read(source, value, 0) : undefined;
  const listed = (keyword: string): Shape[] =>
    (get(keyword)?.children ?? []).map((one) => read(source, one, depth + 1));
  const [type, constant] = [get('type'), get('const')];
  const own: Shape = {
    ...allowed(
      type && (type.children ?? [type]).flatMap((name) => string(name) ?? []),
      (constant ? [constant] : get('enum')?.children)?.map((choice) => textOf(source.text, choice)),
    ),
    format: string(get('format')),
    description: string(get('description')) ?? string(get('title')),
    preset: raw(get('default')),
    minimum: raw(get('minimum')),
    maximum: raw(get('maximum')),
    above: number(get('exclusiveMinimum')),
    below: number(get('exclusiveMaximum')),
    minLength: number(get('minLength')),
    maxLength: number(get('maxLength')),
    required: (get('required')?.children ?? []).flatMap((name) => string(name) ?? []),
    properties: new Map(
      jsonFields(source.text, get('properties')).map(({ name, value }) => [name, () => read(source, value, 0)]),
    ),
    items: lazy(get('items')),
    others: raw(get('additionalProperties')) === 'false' ? false : lazy(get('additionalProperties')),
    isSecret: raw(get('x-secret')) === 'true' || undefined,
  };
  const reference = string(get('$ref'));
  const parts = listed('allOf');
  if (reference) parts.push(follow(source, reference, depth));
  for (const keyword of ['anyOf', 'oneOf']) if (get(keyword)) parts.push(either(listed(keyword)));
  return parts.reduce(
    (all, part) => ({
      ...part,
      ...Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)),
      required: [...all.required, ...part.required],
      properties: new Map([...part.properties, ...all.properties]),
    }),
    own,
  );
}

export function shapeOf(source: SchemaSource): Shape {
  const all = new Set([source]);
  for (const { uses } of all) for (const used of uses.values()) all.add(used);
  return { ...read(source, treeOf(source), 0), hasSecrets: [...all].some(({ text }) => text.includes('"x-secret"')) };
}

export function shapeAt(shape: Shape, path: Path): Shape {
  return path.reduce<Shape>((parent, step) => {
    const next = typeof step === 'number' ? parent.items : (parent.properties.get(step) ?? parent.others);
    return next ? next() : ANY;
  }, shape);
}
