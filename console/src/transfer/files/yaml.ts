// A YAML file as JSON, by the rules of docs/files.md. The library only finds the structure: the types of scalars are
// decided here from their text, so that numbers keep their digits.
import { isAlias, isMap, isNode, isScalar, parseAllDocuments, type Node, type Scalar, type YAMLMap } from 'yaml';
import { ambiguityOf } from '../../json/ambiguity';
import { EMPTY, FileFault, NOT_FINITE, NO_BREAK, ODD_SPACE, STRAY_SPACE, lineAt, repeated } from './fault';
import type { OpenValue } from './open';

/** How much aliases may add: the size limit of a document. */
const EXPANSION_MAX = 1024 * 1024;
const STANDARD = 'tag:yaml.org,2002:';
/** The standard tags that JSON can hold, and the JSON text that fits each. */
const TYPED_TAGS: Record<string, RegExp> = { null: /^null$/, bool: /^(true|false)$/, int: /^-?\d+$/, float: /^-?\d/ };
const TAGS = {
  scalar: ['str', 'binary', 'timestamp', 'merge', ...Object.keys(TYPED_TAGS)],
  map: ['map', 'set'],
  seq: ['seq', 'omap', 'pairs'],
};
/** YAML takes a no-break space for a letter, so a field or an item becomes a string. */
const BROKEN_FIELD = new RegExp(`^([^ :]*:|-)${ODD_SPACE}`);

interface Value {
  json: string;
  /** With paths from this value on. */
  open?: OpenValue[];
  fields?: Map<string, Value>;
  items?: Value[];
}

const openIn = (parts: Iterable<[string | number, Value]>): OpenValue[] =>
  [...parts].flatMap(([step, { open = [] }]) => open.map((value) => ({ ...value, path: [step, ...value.path] })));

/** The JSON text of a scalar without quotes; nothing if it is not finite. Digits with a leading zero stay text. */
function plain(text: string): string | undefined {
  if (/^(|~|null|Null|NULL)$/.test(text)) return 'null';
  if (/^(true|True|TRUE|false|False|FALSE)$/.test(text)) return text.toLowerCase();
  if (/^(\.(nan|NaN|NAN)|[+-]?\.(inf|Inf|INF))$/.test(text)) return undefined;
  const sign = text.startsWith('-') ? '-' : '';
  const unsigned = text.replace(/^[+-]/, '');
  if (/^0(x[0-9a-fA-F]+|o[0-7]+|b[01]+)$/.test(unsigned))
    return BigInt(unsigned) < 2n ** 128n ? sign + BigInt(unsigned) : undefined;
  const [isNumber, whole = '', fraction, exponent = ''] =
    /^(?=\.?\d)(\d*)(?:\.(\d*))?([eE][+-]?\d+)?$/.exec(unsigned) ?? [];
  if (!isNumber || /^0\d+$/.test(unsigned)) return JSON.stringify(text);
  const number =
    sign + (whole.replace(/^0+/, '') || '0') + (fraction === undefined ? '' : `.${fraction || '0'}`) + exponent;
  return Number.isFinite(Number(number)) ? number : undefined;
}

const isPlain = (node: unknown): node is Scalar<string> => isScalar(node) && node.type === 'PLAIN';

class Converter {
  #anchors = new Map<string, Value>();
  #expanded = 0;

  constructor(readonly text: string) {}

  line(node: unknown): number {
    return lineAt(this.text, (isNode(node) && node.range?.[0]) || 0);
  }

  refuse(node: unknown, cause: string): never {
    throw new FileFault(cause, this.line(node));
  }

  value(node: unknown): Value {
    if (!isNode(node)) return { json: 'null' };
    if (isAlias(node)) {
      const value = this.#anchors.get(node.source);
      if (!value) this.refuse(node, 'This alias has no anchor before it. Put quotes around text that begins with *.');
      this.#expanded += value.json.length;
      if (this.#expanded > EXPANSION_MAX) this.refuse(node, 'With this alias, the document is larger than 1 MiB.');
      return value;
    }
    const tag = node.tag === '!' ? 'str' : node.tag?.replace(STANDARD, '');
    if (tag && node.tag !== '!' && !TAGS[isScalar(node) ? 'scalar' : isMap(node) ? 'map' : 'seq'].includes(tag))
      this.refuse(node, 'JSON has no tags such as !Ref. Put quotes around text that begins with !.');
    if (node.anchor) this.#anchors.delete(node.anchor);
    const value = isScalar(node) ? this.scalar(node, tag) : isMap(node) ? this.mapping(node) : this.list(node.items);
    if (node.anchor) this.#anchors.set(node.anchor, value);
    return value;
  }

  scalar(node: Scalar, tag?: string): Value {
    const text = node.source ?? '';
    if (isPlain(node) && STRAY_SPACE.test(text)) this.refuse(node, NO_BREAK);
    const ambiguity = !tag && isPlain(node) && ambiguityOf(text);
    if (ambiguity) return { json: JSON.stringify(text), open: [{ ...ambiguity, path: [], line: this.line(node) }] };
    const form = tag && TYPED_TAGS[tag];
    if (!form && (tag || node.type !== 'PLAIN')) return { json: JSON.stringify(text) };
    const json = plain(text) ?? this.refuse(node, NOT_FINITE);
    return form && !form.test(json) ? this.refuse(node, `The value does not fit its tag !!${tag}.`) : { json };
  }

  list(nodes: unknown[]): Value {
    for (const item of nodes) if (isPlain(item) && BROKEN_FIELD.test(item.value)) this.refuse(item, NO_BREAK);
    const items = nodes.map((item) => this.value(item));
    return { json: `[${items.map(({ json }) => json).join(',')}]`, items, open: openIn(items.entries()) };
  }

  name(key: unknown): string {
    if (isPlain(key) && BROKEN_FIELD.test(key.value)) this.refuse(key, NO_BREAK);
    const { json, fields, items } = this.value(key);
    if (fields || items || json === 'null')
      this.refuse(key, 'A key must be a simple value. Put quotes around text that begins with { or [.');
    return json.startsWith('"') ? String(JSON.parse(json)) : json;
  }

  /** The mapping's own fields win over those of its merge key, and earlier included mappings over later ones. */
  mapping(node: YAMLMap): Value {
    const own = new Map<string, unknown>();
    const merging = new Map<string, unknown>();
    const pairs = node.items.map(({ key, value }) => {
      const name = this.name(key);
      const merges = isScalar(key) && (key.tag ? key.tag === `${STANDARD}merge` : isPlain(key) && name === '<<');
      const keys = merges ? merging : own;
      if (keys.has(name)) throw repeated(name, this.line(keys.get(name)), this.line(key));
      keys.set(name, key);
      if (isPlain(value) && BROKEN_FIELD.test(value.value) && this.line(value) > this.line(key))
        this.refuse(value, NO_BREAK);
      return { key, name, merges, value: this.value(value) };
    });
    const fields = new Map<string, Value>();
    for (const { key, name, merges, value } of pairs) {
      if (!merges) fields.set(name, value);
      for (const source of merges ? (value.items ?? [value]) : []) {
        if (!source.fields) this.refuse(key, 'The merge key << needs a mapping or a list of mappings.');
        for (const [inner, one] of source.fields) if (!own.has(inner) && !fields.has(inner)) fields.set(inner, one);
      }
    }
    const members = [...fields].map(([name, { json }]) => `${JSON.stringify(name)}:${json}`);
    return { json: `{${members.join(',')}}`, fields, open: openIn(fields) };
  }
}

export function readYaml(source: string): { json: string; open?: OpenValue[] } {
  const text = source.replace(/\r\n?/g, '\n');
  const options = { schema: 'failsafe', resolveKnownTags: false, merge: false, uniqueKeys: false, prettyErrors: false };
  const documents = parseAllDocuments(text, options);
  const converter = new Converter(text);
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error) {
    // Some messages of the library end with a piece of the text.
    const cause =
      error.code === 'BAD_DQ_ESCAPE'
        ? 'Write a backslash as \\\\, or use single quotes'
        : error.message.replace(/: .*/s, '');
    throw new FileFault(`This is not YAML. ${cause}.`, lineAt(text, error.pos[0]));
  }
  const isBlank = (node: Node | null): boolean => !node || (isPlain(node) && !node.source && !node.tag);
  const [root, second] = documents.map(({ contents }) => contents).filter((node) => !isBlank(node));
  if (!root) throw new FileFault(EMPTY);
  if (second) converter.refuse(second, 'A second YAML document begins here. Save each one in its own file.');
  if (isPlain(root) && BROKEN_FIELD.test(root.value)) converter.refuse(root, NO_BREAK);
  const { json, open } = converter.value(root);
  return { json, open };
}
