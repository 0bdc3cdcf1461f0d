// Merges of documents as text: a layer over its base, and two edits of one document.
import type { Node } from 'jsonc-parser';
import { compact, jsonFields, parse, pointerOf, textOf, type JsonField, type Path } from './text';

interface Value {
  text: string;
  node: Node;
}

function read(document: string | undefined): Value | undefined {
  const text = compact(document ?? '');
  const node = parse(text).tree;
  return node && { text, node };
}

function byName(value: Value | undefined): Map<string, JsonField> {
  return new Map(jsonFields(value?.text ?? '', value?.node).map((field) => [field.name, field]));
}

function child(parent: Value | undefined, field: JsonField | undefined): Value | undefined {
  return parent && field && { text: parent.text, node: field.value };
}

const written = (value: Value | undefined): string | undefined => value && textOf(value.text, value.node);

/** An object with the fields of both, in their order. `each` gives the text of a field, or drops it. */
function join(
  first: Map<string, JsonField>,
  second: Map<string, JsonField>,
  each: (name: string) => string | undefined,
): string {
  const all = [...first.values(), ...[...second.values()].filter(({ name }) => !first.has(name))];
  const kept = all.flatMap((field) => {
    const value = each(field.name);
    return value === undefined ? [] : [`${field.written}:${value}`];
  });
  return `{${kept.join(',')}}`;
}

/** The effective document of a merging layer (RFC 7396). */
export function overlay(base: string | undefined, layer: string): string {
  const apply = (below: Value | undefined, patch: Value | undefined): string | undefined => {
    if (patch?.node.type !== 'object') return written(patch ?? below);
    const old = byName(below);
    const patches = byName(patch);
    return join(old, patches, (name) => {
      const own = child(patch, patches.get(name));
      return own?.node.type === 'null' ? undefined : apply(child(below, old.get(name)), own);
    });
  };
  return apply(read(base), read(layer)) ?? layer;
}

/** A value that both edits changed. A missing text means that the value is absent. */
export interface Conflict {
  pointer: string;
  mine?: string;
  theirs?: string;
}

/** Applies my changes to their document. Conflicts get my value, unless their pointer is in `takeTheirs`. */
export function threeWay(
  documents: { origin?: string; mine?: string; theirs?: string },
  takeTheirs: ReadonlySet<string> = new Set(),
): { text?: string; conflicts: Conflict[] } {
  const conflicts: Conflict[] = [];
  const merge = (path: Path, origin?: Value, mine?: Value, theirs?: Value): string | undefined => {
    const before = written(origin);
    const own = written(mine);
    const other = written(theirs);
    if (own === before || own === other) return other;
    if (other === before) return own;
    if (mine?.node.type === 'object' && theirs?.node.type === 'object') {
      const o = byName(origin);
      const m = byName(mine);
      const t = byName(theirs);
      return join(t, m, (name) =>
        merge([...path, name], child(origin, o.get(name)), child(mine, m.get(name)), child(theirs, t.get(name))),
      );
    }
    const pointer = pointerOf(path);
    conflicts.push({ pointer, mine: own, theirs: other });
    return takeTheirs.has(pointer) ? other : own;
  };
  return { text: merge([], read(documents.origin), read(documents.mine), read(documents.theirs)), conflicts };
}
