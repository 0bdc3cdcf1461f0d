// A first schema for existing documents: their types, and the fields that all of them have.
import type { Node } from 'jsonc-parser';
import { isSealed } from './secret';
import { jsonFields, parse, pretty, textOf } from './text';

interface Sample {
  text: string;
  node: Node;
}

function typeOf({ text, node }: Sample): string {
  return node.type === 'number' && /^-?\d+$/.test(textOf(text, node)) ? 'integer' : node.type;
}

function describe(samples: Sample[]): string {
  // Ciphertext does not tell the type of its value.
  if (samples.some(({ text, node }) => isSealed(textOf(text, node)))) return '{"x-secret":true}';
  const types = new Set(samples.map(typeOf));
  if (types.has('number')) types.delete('integer');
  if (types.size === 0) return '{}';
  const keywords = [`"type":${JSON.stringify(types.size === 1 ? [...types][0] : [...types])}`];
  const objects = samples.filter(({ node }) => node.type === 'object');
  const values = new Map<string, Sample[]>();
  for (const { text, node } of objects) {
    for (const { name, value } of jsonFields(text, node)) {
      values.set(name, [...(values.get(name) ?? []), { text, node: value }]);
    }
  }
  if (values.size > 0) {
    const properties = [...values].map(([name, all]) => `${JSON.stringify(name)}:${describe(all)}`);
    const required = [...values].filter(([, all]) => all.length === objects.length).map(([name]) => name);
    keywords.push(`"properties":{${properties.join(',')}}`);
    if (required.length > 0) keywords.push(`"required":${JSON.stringify(required)}`);
  }
  const arrays = samples.filter(({ node }) => node.type === 'array');
  const items = arrays.flatMap(({ text, node }) => (node.children ?? []).map((item) => ({ text, node: item })));
  if (items.length > 0) keywords.push(`"items":${describe(items)}`);
  return `{${keywords.join(',')}}`;
}

export function inferSchema(documents: string[]): string {
  const samples = documents.flatMap((text) => {
    const node = parse(text).tree;
    return node ? [{ text, node }] : [];
  });
  return pretty(describe(samples));
}
