// JSON with comments and trailing commas, as JSON. Strings and numbers keep their text.
import { parseTree, printParseErrorCode, type Node, type ParseError } from 'jsonc-parser';
import { textOf } from '../../json/text';
import { EMPTY, FileFault, NOT_FINITE, lineAt, repeated } from './fault';

export function readJson(text: string): string {
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true });
  const [first] = errors;
  if (first) {
    const words = printParseErrorCode(first.error)
      .replace(/(?<=.)(?=[A-Z][a-z])|(?=EOF)/g, ' ')
      .toLowerCase();
    const cause = /[“”„‘’]/.test(text.charAt(first.offset)) ? 'it has a typographic quote in place of "' : words;
    throw new FileFault(`This is not JSON: ${cause}.`, lineAt(text, first.offset));
  }
  if (!tree) throw new FileFault(EMPTY);
  const write = (node: Node): string => {
    const children = node.children ?? [];
    if (node.type === 'property') return children.map(write).join(':');
    if (node.type === 'array') return `[${children.map(write).join(',')}]`;
    if (node.type === 'number' && !Number.isFinite(node.value))
      throw new FileFault(NOT_FINITE, lineAt(text, node.offset));
    if (node.type !== 'object') return textOf(text, node);
    const offsets = new Map<string, number>();
    for (const { offset, children: [key] = [] } of children) {
      const name = String(key?.value);
      const earlier = offsets.get(String(key?.value));
      if (earlier !== undefined) throw repeated(name, lineAt(text, earlier), lineAt(text, offset));
      offsets.set(name, offset);
    }
    return `{${children.map(write).join(',')}}`;
  };
  return write(tree);
}
