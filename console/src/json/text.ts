// JSON as text. No function here turns a document into a JavaScript value, which would round numbers and reorder keys.
import { findNodeAtLocation, parseTree, printParseErrorCode, type Node, type ParseError } from 'jsonc-parser';

export type Path = (string | number)[];

export interface TextFault {
  from: number;
  to: number;
  message: string;
}

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
export const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** Valid JSON without white space. */
export function compact(text: string): string {
  return (text.match(TOKEN) ?? []).join('');
}

/** Valid JSON with one value per line. */
export function pretty(text: string): string {
  const tokens = text.match(TOKEN) ?? [];
  let depth = 0;
  const line = (): string => '\n' + '  '.repeat(depth);
  const opens = (token?: string): boolean => token === '{' || token === '[';
  const closes = (token?: string): boolean => token === '}' || token === ']';
  const spaced = tokens.map((token, at) => {
    if (opens(token) && !closes(tokens[at + 1])) {
      depth += 1;
      return token + line();
    }
    if (closes(token) && !opens(tokens[at - 1])) {
      depth -= 1;
      return line() + token;
    }
    return token === ',' ? token + line() : token === ':' ? ': ' : token;
  });
  return spaced.join('');
}

/** The tree of a text, and its first syntax error. */
export function parse(text: string): { tree?: Node; fault?: TextFault } {
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { disallowComments: true });
  const [first] = errors;
  if (!first) return { tree };
  const words = printParseErrorCode(first.error).replace(/(?<=.)[A-Z]/g, (letter) => ' ' + letter.toLowerCase());
  const line = text.slice(0, first.offset).split('\n').length;
  return { fault: { from: first.offset, to: first.offset + first.length, message: `Line ${line}: ${words}` } };
}

export const TOO_LARGE = 'This number is too large. The limit is about 1.8e308';

/** The first number in valid JSON that the server refuses for its size. */
export function rangeFault(text: string): TextFault | undefined {
  for (const { 0: token, index: from } of text.matchAll(TOKEN)) {
    if (!NUMBER.test(token) || Number.isFinite(Number(token))) continue;
    const message = `Line ${text.slice(0, from).split('\n').length}: ${TOO_LARGE}. Put text in quotes`;
    return { from, to: from + token.length, message };
  }
  return undefined;
}

export function textOf(text: string, node: Node): string {
  return text.slice(node.offset, node.offset + node.length);
}

export function nodeAt(tree: Node | undefined, path: Path): Node | undefined {
  return tree && findNodeAtLocation(tree, path);
}

/** The text of the value at a path. */
export function textAt(text: string, path: Path): string | undefined {
  const node = nodeAt(parse(text).tree, path);
  return node && textOf(text, node);
}

export interface JsonField {
  name: string;
  /** The name as it is written, in quotes. */
  written: string;
  value: Node;
}

export function jsonFields(text: string, node: Node | undefined): JsonField[] {
  if (node?.type !== 'object') return [];
  return (node.children ?? []).flatMap(({ children: [name, value] = [] }) =>
    name && value ? [{ name: String(name.value), written: textOf(text, name), value }] : [],
  );
}

/** Sets the value at a path, or removes it. Missing parents become objects. All other tokens stay as they are. */
export function setAt(text: string, path: Path, value: string | undefined): string {
  const { tree } = parse(text);
  const last = path.at(-1);
  if (last === undefined) return value ?? text;
  const own = nodeAt(tree, path);
  if (own && value !== undefined) return text.slice(0, own.offset) + value + text.slice(own.offset + own.length);
  if (!own && value === undefined) return text;
  const parent = nodeAt(tree, path.slice(0, -1));
  const isArray = typeof last === 'number';
  const siblings = parent?.type === (isArray ? 'array' : 'object') ? (parent.children ?? []) : [];
  const kept = siblings.filter((child) => child !== own && child !== own?.parent).map((child) => textOf(text, child));
  if (value !== undefined) kept.push(isArray ? value : `${JSON.stringify(last)}:${value}`);
  return pretty(setAt(text, path.slice(0, -1), isArray ? `[${kept.join(',')}]` : `{${kept.join(',')}}`));
}

export function pointerOf(path: Path): string {
  return path.map((step) => '/' + String(step).replaceAll('~', '~0').replaceAll('/', '~1')).join('');
}

export function stepsOf(pointer: string): string[] {
  const steps = pointer.split('/').slice(1);
  return steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

/** The node that a JSON Pointer names, or else the nearest one above it. */
export function nearest(tree: Node, pointer: string): Node {
  let node = tree;
  for (const step of stepsOf(pointer)) {
    const next = nodeAt(node, [node.type === 'array' ? Number(step) : step]);
    if (!next) break;
    node = next;
  }
  return node;
}
