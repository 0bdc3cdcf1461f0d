// Edits of the effective document, as changes to the environment's own layer.
import { overlay } from '../json/merge';
import { jsonFields, nodeAt, parse, setAt, textAt, textOf, type Path } from '../json/text';

/** Sets or removes a value in a layer that merges with the document `base`. An object merges with the one below it. */
export function editMerged(base: string | undefined, layer: string, path: Path, value: string | undefined): string {
  const index = path.findIndex((step) => typeof step === 'number');
  if (index >= 0) {
    // Layers do not merge arrays, so the layer gets the whole array.
    const array = textAt(overlay(base, layer), path.slice(0, index)) ?? '[]';
    return setAt(layer, path.slice(0, index), setAt(array, path.slice(index), value));
  }
  if (value !== undefined) return setAt(layer, path, value);
  return textAt(base ?? '', path) !== undefined ? setAt(layer, path, 'null') : inherit(layer, path, { base });
}

/** The fields of JSON text, by name. */
export function fieldsOf(text = ''): Map<string, string> {
  return new Map(jsonFields(text, parse(text).tree).map(({ name, value }) => [name, textOf(text, value)]));
}

/** The merge patch that turns `below` into exactly `value`; nothing if that has a null that `below` lacks. */
function patchOf(below: string | undefined, value: string): string | undefined {
  if (!value.startsWith('{')) return value === 'null' ? undefined : value;
  const old = fieldsOf(below);
  const wanted = fieldsOf(value);
  let patch = value;
  for (const [name, field] of wanted) {
    const own = patchOf(old.get(name), field);
    if (own === undefined && old.get(name) !== field) return undefined;
    if (own !== field) patch = setAt(patch, [name], own);
  }
  return [...old.keys()].reduce((text, name) => (wanted.has(name) ? text : setAt(text, [name], 'null')), patch);
}

/** A layer with which the effective document has exactly this value; nothing if no merging layer can say that. */
export function setMerged(base: string | undefined, layer: string, path: Path, value: string): string | undefined {
  if (path.some((step) => typeof step === 'number')) return editMerged(base, layer, path, value);
  const below = textAt(base ?? '', path);
  if (value === 'null' && below === 'null') return inherit(layer, path, { base });
  const patch = patchOf(below, value);
  return patch && setAt(layer, path, patch);
}

/** Removes a value from a layer, and each parent that is empty then. With `merged`, only parents that the base has too. */
export function inherit(layer: string, path: Path, merged?: { base?: string }): string {
  const rest = setAt(layer, path, undefined);
  const parent = path.slice(0, -1);
  const isEmpty = parent.length > 0 && nodeAt(parse(rest).tree, parent)?.children?.length === 0;
  const isNeeded = merged && !textAt(merged.base ?? '', parent)?.startsWith('{');
  return isEmpty && !isNeeded ? inherit(rest, parent, merged) : rest;
}
