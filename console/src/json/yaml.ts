// JSON text as YAML 1.2, and back. Numbers and quoted strings keep their text in both directions.
import type { Node } from 'jsonc-parser';
import { isMap, isNode, isScalar, isSeq, parseDocument } from 'yaml';
import { ambiguityCause, ambiguityOf, meantJson } from './ambiguity';
import type { Shape } from './shape';
import { NUMBER, TOO_LARGE, jsonFields, parse, pointerOf, textOf, type Path, type TextFault } from './text';

/** A string that needs no quotes, also for readers of YAML 1.1. */
const PLAIN = /^"(?!(true|false|null|yes|no|on|off|y|n)")[a-z_][\w./-]*"$/i;
const JSON_STRING = /^"[^"\\]*(?:\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})[^"\\]*)*"$/;
/** YAML finds the end of a longer key only after a question mark. */
const KEY_CHARS_MAX = 1000;

const unquoted = (token: string): string => (PLAIN.test(token) ? token.slice(1, -1) : token);

export function toYaml(json: string): string {
  const lines = (node: Node): string[] => {
    if (!node.children?.length)
      return [node.children ? (node.type === 'array' ? '[]' : '{}') : unquoted(textOf(json, node))];
    if (node.type === 'array') {
      return node.children.flatMap((item) => lines(item).map((line, at) => (at === 0 ? '- ' : '  ') + line));
    }
    return jsonFields(json, node).flatMap(({ written, value }) => {
      const head = written.length > KEY_CHARS_MAX ? [`? ${written}`, ':'] : [`${unquoted(written)}:`];
      if (value.children?.length) return [...head, ...lines(value).map((line) => '  ' + line)];
      return [...head.slice(0, -1), `${head.at(-1)} ${lines(value).join('')}`];
    });
  };
  const { tree } = parse(json);
  return tree ? lines(tree).join('\n') + '\n' : '';
}

export interface YamlReading {
  json?: string;
  fault?: TextFault;
  /** Where the value of each JSON Pointer is. */
  ranges: Map<string, [number, number]>;
}

/** `shape` gives the type of a value such as `no`. */
export function fromYaml(yaml: string, shape?: Shape): YamlReading {
  const ranges: YamlReading['ranges'] = new Map();
  // The server refuses repeated fields. The library's own check is quadratic.
  const document = parseDocument(yaml, { prettyErrors: false, uniqueKeys: false });
  let fault: TextFault | undefined;
  const refuse = (from: number, to: number, reason: string): string => {
    fault ??= { from, to, message: `Line ${yaml.slice(0, from).split('\n').length}: ${reason}` };
    return 'null';
  };
  for (const { pos, code, message } of document.errors) {
    refuse(pos[0], pos[1], code === 'MULTIPLE_DOCS' ? 'A config is one document: remove the ---' : message);
  }
  if (!document.contents) refuse(0, 0, 'The document is empty');
  const convert = (node: unknown, path: Path, isKey = false): string => {
    if (!isNode(node)) return 'null';
    const [from = 0, to = 0] = node.range ?? [];
    const source = yaml.slice(from, to);
    if (!isKey) ranges.set(pointerOf(path), [from, to]);
    if (node.tag) return refuse(from, to, 'JSON has no tags');
    if (isKey && !isScalar(node)) return refuse(from, to, 'A key must be a string');
    if (isSeq(node)) return `[${node.items.map((item, at) => convert(item, [...path, at])).join(',')}]`;
    if (isMap(node)) {
      const pairs = node.items.map(({ key, value }) => {
        const name = convert(key, path, true);
        return `${name}:${convert(value, [...path, String(JSON.parse(name))])}`;
      });
      return `{${pairs.join(',')}}`;
    }
    if (!isScalar(node)) return refuse(from, to, 'Aliases are not supported: repeat the value');
    const ambiguity = !isKey && ambiguityOf(source);
    if (ambiguity) return meantJson(ambiguity, path, shape) ?? refuse(from, to, ambiguityCause(ambiguity));
    if (typeof node.value === 'string') {
      return JSON_STRING.test(source) && !/[\n\r\t]/.test(source) ? source : JSON.stringify(node.value);
    }
    if (isKey) return JSON.stringify(source);
    if (typeof node.value !== 'number') return JSON.stringify(node.value);
    if (!NUMBER.test(source)) return refuse(from, to, `Write ${source} as a decimal number, or in quotes`);
    return Number.isFinite(node.value) ? source : refuse(from, to, `${TOO_LARGE}. Put text in quotes`);
  };
  const json = convert(document.contents, []);
  return fault ? { fault, ranges } : { json, ranges };
}
