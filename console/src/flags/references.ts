// A flag's reference to a segment: `{"if": ["segment:NAME", COPY, false]}`. The server fills in the copy at every write.
import type { Node } from 'jsonc-parser';
import { nodeAt, parse } from '../json/text';

const MARK = 'segment:';

interface Reference {
  name: string;
  copy: Node;
}

export const referenceText = (name: string, copy = 'false'): string =>
  `{"if":[${JSON.stringify(MARK + name)},${copy},false]}`;

export function referenceAt(node: Node | undefined): Reference | undefined {
  const operands = node?.children?.length === 1 ? nodeAt(node, ['if']) : undefined;
  const [mark, copy, rest, extra] = operands?.children ?? [];
  const isMarked = mark?.type === 'string' && mark.value.startsWith(MARK);
  return isMarked && copy && rest?.value === false && !extra
    ? { name: mark.value.slice(MARK.length), copy }
    : undefined;
}

function referencesBelow(node: Node | undefined): Reference[] {
  const own = referenceAt(node);
  return own ? [own] : (node?.children ?? []).flatMap(referencesBelow);
}

/** A flag or a rule as its author writes it. A change to a segment does not change this text. */
export function withoutCopies(text: string): string {
  if (!text.includes(MARK)) return text;
  return referencesBelow(parse(text).tree).reduceRight(
    (rest, { copy }) => `${rest.slice(0, copy.offset)}false${rest.slice(copy.offset + copy.length)}`,
    text,
  );
}
