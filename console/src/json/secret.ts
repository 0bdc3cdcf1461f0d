// Secrets in documents as text: where they are, and how they are shown. A sealed value is one string of ciphertext.
import type { Node } from 'jsonc-parser';
import { shapeAt, type Shape } from './shape';
import { jsonFields, parse, pointerOf, setAt, stepsOf, textAt, textOf, type Path } from './text';

const PREFIX = 'guardian:secret:v1:';
const EMPTY = `"${PREFIX}"`;
/** What an old version has in place of plaintext that was sealed later. */
const WITHHELD = `"${PREFIX}withheld"`;
/** Ciphertext in its quotes. A preview may end anywhere in it. */
export const CIPHERTEXT = /(?<!\\)"guardian:secret:v1:[\w-]*["…]/g;
/** It is no JSON, so a masked document cannot be saved over the secrets by mistake. */
export const MASK = '••••••••';

/** Whether JSON text is a sealed value. */
export const isSealed = (text?: string): boolean => text?.startsWith(`"${PREFIX}`) ?? false;

export const masked = (text: string): string => text.replace(CIPHERTEXT, MASK);

/** The ciphertext of a document as JSON text, by pointer. */
export function sealedValues(text: string): Map<string, string> {
  const find = (node: Node | undefined, path: string[]): [string, string][] =>
    node?.type === 'string' && isSealed(textOf(text, node))
      ? [[pointerOf(path), textOf(text, node)]]
      : jsonFields(text, node).flatMap(({ name, value }) => find(value, [...path, name]));
  return new Map(text.includes(PREFIX) ? find(parse(text).tree, []) : []);
}

/** Whether two documents have their secrets at the same places, so that neither shows what the other hides. */
export function sealsAlike(first = '', second = ''): boolean {
  const one = sealedValues(first);
  const other = sealedValues(second);
  return one.size === other.size && [...one.keys()].every((pointer) => other.has(pointer));
}

/** Two versions of a document with the words that the server's diffs have for secrets. */
export function forDiff(before: string, after: string): [string, string] {
  // Ciphertext in place of a withheld value shows that it was sealed, not that it has changed.
  const old = new Map([...sealedValues(before)].filter(([, sealed]) => sealed !== WITHHELD));
  const worded = (document: string): string =>
    [...sealedValues(document)].reduce(
      (text, [pointer, sealed]) =>
        text.replace(sealed, (old.get(pointer) ?? sealed) === sealed ? '"(secret)"' : '"(secret changed)"'),
      document,
    );
  return [worded(before), worded(after)];
}

/** The pointers of the plaintext that a write will seal: at one of `pointers`, or where the schema says so. */
export function plainSecrets(text: string, pointers: string[], root: Shape): string[] {
  const find = (node: Node, path: string[], shape: Shape): string[] => {
    // `null` removes a value of the base.
    if (node.type === 'null' || isSealed(textOf(text, node))) return [];
    const items = node.type === 'array' ? (node.children ?? []) : [];
    const isSecret =
      shape.isSecret ||
      pointers.includes(pointerOf(path)) ||
      items.some((item, at) => find(item, [...path, String(at)], shapeAt(shape, [at])).length > 0);
    if (isSecret) return [pointerOf(path)];
    return jsonFields(text, node).flatMap(({ name, value }) => find(value, [...path, name], shapeAt(shape, [name])));
  };
  const tree = pointers.length > 0 || root.hasSecrets ? parse(text).tree : undefined;
  return tree ? find(tree, [], root) : [];
}

/** The pointers of the secrets that are empty in `text`, and were not in `origin`. */
export function emptySecrets(text: string, origin: string, pointers: string[], root: Shape): string[] {
  const find = (node: Node, path: Path, shape: Shape): string[] => {
    if (node.type === 'array')
      return (node.children ?? []).flatMap((item, at) => find(item, [...path, at], shapeAt(shape, [at])));
    if (node.type === 'object')
      return jsonFields(text, node).flatMap(({ name, value }) => find(value, [...path, name], shapeAt(shape, [name])));
    const isEmptySecret = node.value === '' && (shape.isSecret || pointers.includes(pointerOf(path)));
    return isEmptySecret && textAt(origin, path) !== '""' ? [pointerOf(path)] : [];
  };
  const tree = text.includes('""') ? parse(text).tree : undefined;
  return tree ? find(tree, [], root) : [];
}

/** The document with `standIn` at these pointers. `masked` hides the default like ciphertext. */
export function concealed(text: string, pointers: string[], standIn = EMPTY): string {
  const valid = pointers.reduce((document, pointer) => setAt(document, stepsOf(pointer), EMPTY), text);
  return valid.replaceAll(EMPTY, standIn);
}
