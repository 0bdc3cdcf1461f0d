// Edits of a flag, made in a whole document or in a layer that merges with its base. Values stay JSON text.
import { editMerged } from '../editor/layer';
import { overlay } from '../json/merge';
import { compact, jsonFields, nodeAt, parse, setAt, textAt, textOf, type Path } from '../json/text';

/** A value to set. Without a text, it is removed. */
export type Edit = [path: Path, text: string | undefined];

export const switched = (on: boolean): Edit => [['state'], on ? '"ENABLED"' : '"DISABLED"'];

export function edited(document: string, edits: Edit[]): string {
  return compact(edits.reduce((text, [path, value]) => setAt(text, path, value), document));
}

/** A merge patch that gives exactly `value`: it removes the fields that only `below` has. */
function replacing(below: string | undefined, value: string): string {
  const { tree } = parse(value);
  if (below === undefined || tree?.type !== 'object') return value;
  return jsonFields(below, parse(below).tree).reduce((patch, { name, value: old }) => {
    const own = nodeAt(tree, [name]);
    return setAt(patch, [name], own ? replacing(textOf(below, old), textOf(value, own)) : 'null');
  }, value);
}

/** The operators of the rule in a document or a layer, also those that a layer removes. */
export function operatorsOf(document: string): string[] {
  return jsonFields(document, nodeAt(parse(document).tree, ['targeting'])).map(({ name }) => name);
}

/** Keeps these operators of a base out of the layer's own rule. A rule has only one. */
export function excluding(layer: string, operators: string[]): string {
  const own = operatorsOf(layer);
  const missing = own.length > 0 ? operators.filter((name) => !own.includes(name)) : [];
  return edited(
    layer,
    missing.map((name) => [['targeting', name], 'null']),
  );
}

/** Makes edits in a layer that merges with the document `base`. Throws if such a layer cannot express a value. */
export function editedLayer(base: string | undefined, layer: string, edits: Edit[]): string {
  const apply = (text: string, [path, value]: Edit): string => {
    if (value === undefined) return editMerged(base, text, path, undefined);
    if (value === 'null' || overlay(undefined, value) !== compact(value)) {
      throw new Error(
        `A layer that overrides values cannot set null, as in ${path.at(-1)}. Replace the document in the editor.`,
      );
    }
    const next = setAt(text, path, replacing(base && textAt(base, path), value));
    // The base can then get rules or percentages of its own.
    return path[0] === 'targeting' ? excluding(next, [...operatorsOf(layer), 'if', 'fractional']) : next;
  };
  return compact(edits.reduce(apply, layer));
}
