// Completion of field names and values from a schema, in JSON and in YAML.
import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import { getLocation } from 'jsonc-parser';
import { shapeAt, type Shape } from '../json/shape';
import type { Path } from '../json/text';

function options(shape: Shape, isName: boolean, quote: (name: string) => string): Completion[] {
  if (!isName) {
    const values = shape.choices ?? (shape.type === 'boolean' ? ['true', 'false'] : []);
    return [...values, ...(shape.isNullable ? ['null'] : [])].map((label) => ({ label }));
  }
  return [...shape.properties].map(([name, field]) => {
    const { type, description } = field();
    return { label: quote(name), apply: `${quote(name)}: `, detail: type, info: description };
  });
}

export function completeJson(root: Shape, context: CompletionContext): CompletionResult | null {
  const word = context.matchBefore(/"[\w-]*|\w+/);
  if (!word && !context.explicit) return null;
  const from = word?.from ?? context.pos;
  const { path, isAtPropertyKey } = getLocation(context.state.sliceDoc(0, from), from);
  // The editor has closed the quote already.
  const to = context.pos + (context.state.sliceDoc(context.pos, context.pos + 1) === '"' ? 1 : 0);
  const all = options(shapeAt(root, isAtPropertyKey ? path.slice(0, -1) : path), isAtPropertyKey, JSON.stringify);
  const typed = (word?.text ?? '').replace('"', '');
  return {
    from,
    to,
    filter: false,
    options: all.filter(({ label }) => label.includes(typed)),
    // Without this, each key disables the open list for a moment, and a click on it is lost.
    update: (_result, _from, _to, next) => completeJson(root, next),
  };
}

/** The path of the end of a YAML text in block style, from the indentation of its lines. */
export function yamlPath(before: string): Path {
  const path: Path = [];
  let indent = Infinity;
  for (const line of before.split('\n').reverse()) {
    const [, spaces = '', dashes = '', name] = /^( *)((?:- +)*)(?:"?([^":#]+)"?:(?= |$))?/.exec(line) ?? [];
    if (indent !== Infinity && line.trim() === '') continue;
    const column = spaces.length + dashes.length;
    if (name && column < indent) path.unshift(name);
    if (dashes && spaces.length < indent) path.unshift(0);
    indent = Math.min(indent, spaces.length);
    if (indent === 0) break;
  }
  return path;
}

export function completeYaml(root: Shape, context: CompletionContext): CompletionResult | null {
  const word = context.matchBefore(/[\w-]+/);
  if (!word && !context.explicit) return null;
  const from = word?.from ?? context.pos;
  const before = context.state.sliceDoc(0, from);
  const isName = !before.slice(before.lastIndexOf('\n') + 1).includes(':');
  return { from, options: options(shapeAt(root, yamlPath(before)), isName, (name) => name), validFor: /^[\w-]*$/ };
}
