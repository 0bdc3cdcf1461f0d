// Undoes one change to a layer. Later changes to other values stay.
import type { ReactNode } from 'react';
import { CONFIG, RawJson, request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { readLayer, readSource } from '../config/source';
import { threeWay } from '../json/merge';
import { review } from '../review/Review';
import { tell } from '../ui/dialogs';
import { Failure } from '../ui/states';

async function reversal(path: ConfigPlace, { revision, version, kind }: Schemas['HistoryItem']): Promise<ApiRequest> {
  const [before, after] = await Promise.all(
    [revision - 1, revision].map((at) => readLayer(path, { layer: 'own', revision: at })),
  );
  const { own, precondition: headers } = await readSource(path);
  if (kind === 'delete' ? !own : own?.meta.version === version) {
    if (!before) return request('delete', CONFIG, { path, headers });
    return request('post', `${CONFIG}/rollback`, { path, headers, body: { to_version: before.meta.version } });
  }
  const mode = own?.meta.mode;
  const isComparable =
    own && after && after.meta.mode === mode && (before ? before.meta.mode === mode : mode === 'merge');
  const { text, conflicts } = threeWay({ origin: after?.text, mine: before?.text ?? '{}', theirs: own?.text });
  if (!isComparable || conflicts.length > 0 || text === undefined) {
    const what = (isComparable && conflicts.map(({ pointer }) => pointer).join(', ')) || 'the whole config';
    throw new Error(`A later change has touched ${what} too. Edit the config, or roll it back in its history.`);
  }
  return request('put', CONFIG, { path, headers, body: { content: new RawJson(text), mode: mode ?? 'replace' } });
}

export function undoMessage({ revision, message }: Schemas['HistoryItem']): string {
  return `Undo revision ${revision}${message && `: ${[...message].slice(0, 200).join('')}`}`;
}

/** Opens the review of the undo, or fails with the reason. `place` is the config whose own layer the change made. */
export async function reviewUndo(place: ConfigPlace, change: Schemas['HistoryItem'], note?: ReactNode): Promise<void> {
  const call = await reversal(place, change);
  review({
    title: `Undo a change of ${place.key} in ${place.environment}`,
    submit: 'Undo the change',
    done: 'The change is undone.',
    message: undoMessage(change),
    note,
    call: () => call,
  });
}

/** As `reviewUndo`, and shows a failure itself. */
export function undo(place: ConfigPlace, change: Schemas['HistoryItem']): void {
  reviewUndo(place, change).catch((error: Error) => tell('This change cannot be undone', <Failure error={error} />));
}
