// The differences between two documents, for the component `Diff`.
import { structuredPatch } from 'diff';
import { forDiff } from '../json/secret';
import { pretty } from '../json/text';
import { DIFF_MS_MAX } from '../ui/diffRows';

/** Empty if the documents are the same. An absent document has no lines. */
export function difference(before: string | undefined, after: string | undefined): string {
  const [from = '', to = ''] = [before, after].map((text) => (text ? pretty(text) + '\n' : ''));
  const patch = structuredPatch('', '', ...forDiff(from, to), '', '', { context: 3, timeout: DIFF_MS_MAX });
  if (!patch) throw new Error('The documents differ too much to be compared here. Use guardian diff.');
  return patch.hunks.flatMap(({ oldStart, lines }) => (oldStart > 1 ? ['@@', ...lines] : lines)).join('\n');
}
