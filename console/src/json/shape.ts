// What a JSON Schema says about one value, for forms and completion. The server does the validation.
import type { Node } from 'jsonc-parser';
import { jsonFields, nodeAt, parse, stepsOf, textOf, type Path } from './text';

export interface Shape {
  /** The JSON Schema type, if there is exactly one. */
  type?: string;
  description?: string;
  /** The allowed values, as JSON text. */
  choices?: string[];
  /** The default, as JSON text. */
  preset?: string;
  minimum?: string;
  maximum?: string;
  required: string[];
  properties: Map<string, () => Shape>;
  items?: () => Shape;
  /** The shape of fields that `properties` lacks; `false` if there may be none. */
  others?: (() => Shape) | false;
  /** Whether the schema has alternatives, which a form cannot show. */
  isOpaque?: boolean;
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

function read(source: SchemaSource, node: Node | undefined, depth: number): Shape {
  if (node?.type !== 'object' || depth > DEPTH_MAX) return ANY;
  const get = (keyword: string): Node | undefined => nodeAt(node, [keyword]);
  const raw = (value?: Node): string | undefined => value && textOf(source.text, value);
  const string = (value?: Node): string | undefined => (value?.type === 'string' ? String(value.value) : undefined);
  const lazy = (value?: Node): (() => Shape) | undefined =>
    value?.type === 'object' ? () => read(source, value, 0) : undefined;
  const own: Shape = {
    type: string(get('type')),
    description: string(get('description')) ?? string(get('title')),
    choices: get('enum')?.children?.map((choice) => textOf(source.text, choice)),
    preset: raw(get('default') ?? get('const')),
    minimum: raw(get('minimum')),
    maximum: raw(get('maximum')),
    required: (get('required')?.children ?? []).flatMap((name) => string(name) ?? []),
    properties: new Map(
      jsonFields(source.text, get('properties')).map(({ name, value }) => [name, () => read(source, value, 0)]),
    ),
    items: lazy(get('items')),
    others: raw(get('additionalProperties')) === 'false' ? false : lazy(get('additionalProperties')),
    isOpaque: get('oneOf') || get('anyOf') ? true : undefined,
    isSecret: raw(get('x-secret')) === 'true' || undefined,
  };
  const reference = string(get('$ref'));
  const parts = (get('allOf')?.children ?? []).map((part) => read(source, part, depth + 1));
  if (reference) parts.push(follow(source, reference, depth));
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

/** The value that a new field starts with, as JSON text. */
export function initial(shape: Shape): string {
  if (shape.isSecret) return '""';
  const empty: Record<string, string> = { object: '{}', array: '[]', boolean: 'false', null: 'null' };
  const number = shape.type === 'integer' || shape.type === 'number' ? (shape.minimum ?? '0') : undefined;
  const type = shape.type ?? (shape.properties.size > 0 ? 'object' : '');
  return shape.preset ?? shape.choices?.[0] ?? number ?? empty[type] ?? '""';
}
