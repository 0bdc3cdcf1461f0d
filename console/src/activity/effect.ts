// What a change did to the document that readers get, in words and short values.
import type { Schemas } from '../api/request';

type Change = Pick<
  Schemas['ActivityItem'],
  'kind' | 'mode' | 'effect' | 'from_environment' | 'from_version' | 'refreshed_segments'
>;

const VALUE_CHARS_MAX = 60;
/** The characters that stay before the first difference of two long values. */
const CONTEXT_CHARS = 15;

export function verbOf({ kind, mode, effect, from_environment, from_version, refreshed_segments }: Change): string {
  if (refreshed_segments?.length) return `changed with segment ${refreshed_segments.join(', ')}`;
  if (effect?.kind === 'inherited') return 'inherited again';
  if (mode === 'hide') return 'hidden';
  if (kind === 'promote') return `promoted from ${from_environment}`;
  if (kind === 'rollback') return `rolled back to v${from_version}`;
  // A layer may come or go while readers have the config before and after.
  if (effect?.kind === 'changed' && kind !== 'import') return 'changed';
  if (kind === 'delete') return effect?.kind === 'removed' ? 'deleted' : 'layer removed';
  if (kind === 'create') return effect?.kind === 'unchanged' ? 'layer added' : 'created';
  return { update: 'changed', patch: 'changed', import: 'imported', base: 'set' }[kind] ?? kind;
}

/** Two values, cut so that their first difference shows. An ellipsis marks each cut. */
export function shortened(before = '', after = ''): [before: string, after: string] {
  const [from, to] = [[...before], [...after]];
  let same = 0;
  while (same < from.length && from[same] === to[same]) same += 1;
  const start = Math.max(from.length, to.length) > VALUE_CHARS_MAX ? Math.max(0, same - CONTEXT_CHARS) : 0;
  const end = start + VALUE_CHARS_MAX;
  const cut = (all: string[]): string =>
    (start > 0 ? '…' : '') + all.slice(start, end).join('') + (all.length > end ? '…' : '');
  return [cut(from), cut(to)];
}
