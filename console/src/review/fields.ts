// The fields that an effect changes, for a diff whose few lines of context do not name them.
import type { Schemas } from '../api/request';

/** Empty if the diff makes them plain. */
export function changedFields({ text = '', patch = [] }: Schemas['Effect']): string[] {
  // A single hunk from the first line on shows every parent.
  if (!/^@@ -(?![01][, ])/m.test(text)) return [];
  const pointers = [...new Set(patch.map(({ path }) => path))];
  return pointers.some((pointer) => /.\/|^\/\d+$/.test(pointer)) ? pointers : [];
}
