// Undoes one change to a layer, or all changes of a revision. Later changes to other values stay.
import type { ReactNode } from 'react';
import { pagesOf } from '../api/queries';
import { CONFIG, RawJson, request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { CHANGE, type ChangeRequest } from '../changes/change';
import { undoRequest } from '../changes/Sequel';
import { readLayer, readSource, type ConfigSource } from '../config/source';
import { threeWay } from '../json/merge';
import { review } from '../review/Review';
import { tell } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Failure, Notice } from '../ui/states';

type Change = Schemas['ActivityItem'];

/** More would take too many reads. */
const TOGETHER_MAX = 50;
const NAMED_MAX = 10;

interface Reversal {
  source: ConfigSource;
  /** The layer to write; absent if it is deleted. */
  layer?: { text: string; mode: Schemas['LayerMode'] };
  /** The earlier version that returns, if nothing has changed since. */
  restored?: Schemas['Config'];
}

async function reversal(path: ConfigPlace, { revision, version, kind }: Change): Promise<Reversal> {
  const [before, after] = await Promise.all(
    [revision - 1, revision].map((at) => readLayer(path, { layer: 'own', revision: at })),
  );
  const source = await readSource(path);
  const { own } = source;
  if (kind === 'delete' ? !own : own?.meta.version === version)
    return {
      source,
      layer: before && { text: before.text, mode: before.meta.mode ?? 'replace' },
      restored: before?.meta,
    };
  const mode = own?.meta.mode;
  const isComparable =
    own && after && after.meta.mode === mode && (before ? before.meta.mode === mode : mode === 'merge');
  const { text, conflicts } = threeWay({ origin: after?.text, mine: before?.text ?? '{}', theirs: own?.text });
  if (!isComparable || conflicts.length > 0 || text === undefined) {
    const what = (isComparable && conflicts.map(({ pointer }) => pointer).join(', ')) || 'the whole config';
    throw new Error(`A later change has touched ${what} too. Edit the config, or roll it back in its history.`);
  }
  return { source, layer: { text, mode: mode ?? 'replace' } };
}

function callOf(path: ConfigPlace, { source: { precondition: headers }, layer, restored }: Reversal): ApiRequest {
  if (!layer) return request('delete', CONFIG, { path, headers });
  if (restored) return request('post', `${CONFIG}/rollback`, { path, headers, body: { to_version: restored.version } });
  return request('put', CONFIG, { path, headers, body: { content: new RawJson(layer.text), mode: layer.mode } });
}

/** A transaction cannot roll back, so it writes the earlier text. That restores neither secrets nor a binding. */
function operationOf(
  { environment, key }: ConfigPlace,
  { source, layer, restored }: Reversal,
): Schemas['TransactionOperation'] {
  const tag = source.precondition['If-Match'];
  const expected = tag ? ({ expected_version: 'any', expected_etag: tag } as const) : { expected_version: 0 };
  if (!layer) return { op: 'delete', environment, key, ...expected };
  if (restored?.secrets?.length || source.own?.meta.secrets?.length) throw new Error('It has secrets.');
  if (restored && restored.schema?.name !== (source.own ?? source.effective)?.meta.schema?.name)
    throw new Error('It had another schema.');
  const content = layer.mode === 'hide' ? undefined : new RawJson(layer.text);
  return { op: 'put', environment, key, ...expected, content, mode: layer.mode };
}

/** All changes of a revision that the caller may read. The filters and the pages of a list may hide some. */
async function changesOf(project: string, { revision, created_at }: Change): Promise<Change[]> {
  const [from, until] = [0, 1].map((ms) => new Date(Date.parse(created_at) + ms).toISOString());
  const call = request('get', '/projects/{project}/activity', {
    path: { project },
    query: { from, until, page_size: 1000 },
  });
  const changes: Change[] = [];
  for await (const page of pagesOf(call)) changes.push(...page.body.items.filter((one) => one.revision === revision));
  return changes;
}

const nameOf = ({ key, environment }: Change): string =>
  key ? `${key} in ${environment}` : `the base of ${environment}`;

function namesOf(changes: Change[]): string {
  const rest = changes.length - NAMED_MAX;
  return (
    changes.slice(0, NAMED_MAX).map(nameOf).join(', ') + (rest > 0 ? ` and ${rest.toLocaleString('en')} more` : '')
  );
}

/** Says what else the revision changed. */
async function othersNote({ project, environment, key }: ConfigPlace, change: Change): Promise<ReactNode> {
  const all = await changesOf(project, change).catch(() => undefined);
  if (!all) return <Notice tone="warn">It could not be checked whether this change touched other configs too.</Notice>;
  const others = all.filter((one) => one.key !== key || one.environment !== environment);
  return (
    others.length > 0 && (
      <Notice tone="warn">
        The same change also touched {namesOf(others)}. This undo leaves that as it is. To undo it all at once, choose
        “Undo all” on the page Activity.
      </Notice>
    )
  );
}

export function undoMessage({ revision, message }: Schemas['HistoryItem']): string {
  return `Undo revision ${revision}${message && `: ${[...message].slice(0, 200).join('')}`}`;
}

/** Opens the review of the undo, or fails with the reason. `place` is the config whose own layer the change made. */
export async function reviewUndo(place: ConfigPlace, change: Schemas['HistoryItem'], note?: ReactNode): Promise<void> {
  const [reversed, others] = await Promise.all([reversal(place, change), othersNote(place, change)]);
  review({
    title: `Undo a change of ${place.key} in ${place.environment}`,
    submit: 'Undo the change',
    done: 'The change is undone.',
    message: undoMessage(change),
    note: (
      <>
        {note}
        {others}
      </>
    ),
    call: () => callOf(place, reversed),
  });
}

/**
 * The rollout that made a change, if the caller may undo it. The server can let that undo skip the stages, but never a
 * write of the earlier documents.
 */
async function undoableRollout(project: string, change: Schemas['HistoryItem']): Promise<ChangeRequest | undefined> {
  const id = change.review?.change_request;
  if (!id) return undefined;
  const reply = await send(request('get', CHANGE, { path: { project, change: id } })).catch(() => undefined);
  return reply?.body.plan && reply.body.actions?.includes('undo') ? reply.body : undefined;
}

/** As `reviewUndo`, and shows a failure itself. */
export function undo(place: ConfigPlace, change: Schemas['HistoryItem']): void {
  undoableRollout(place.project, change)
    .then((rollout) => (rollout?.target_count === 1 ? undoRequest(rollout) : reviewUndo(place, change)))
    .catch((error: Error) => tell('This change cannot be undone', <Failure error={error} />));
}

async function reviewUndoAll(project: string, change: Change): Promise<void> {
  const rollout = await undoableRollout(project, change);
  if (rollout) return undoRequest(rollout);

  const changes = await changesOf(project, change);
  if (changes.length === 0) throw new Error('The history no longer has the change.');
  if (changes.length > TOGETHER_MAX) throw new Error(`It touched more than ${TOGETHER_MAX} configs.`);
  const operations = await Promise.all(
    changes.map(async (one) => {
      if (!one.key) throw new Error(`It changed ${nameOf(one)}.`);
      const place = { project, environment: one.environment ?? '', key: one.key };
      return reversal(place, one)
        .then((reversed) => operationOf(place, reversed))
        .catch((error: Error) => Promise.reject(new Error(`${nameOf(one)}: ${error.message}`)));
    }),
  );
  review({
    title: `Undo the change of ${counted(changes.length, 'config')}`,
    submit: 'Undo the change',
    done: 'The change is undone.',
    message: undoMessage(change),
    note: (
      <Notice>
        This undoes revision {change.revision} in one step, for {namesOf(changes)}.
      </Notice>
    ),
    call: () => request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } }),
  });
}

/** Opens the review of one transaction that undoes the whole revision of a change. */
export function undoAll(project: string, change: Change): void {
  reviewUndoAll(project, change).catch((error: Error) =>
    tell(
      'These changes cannot be undone together',
      <>
        <Failure error={error} />
        <p>Undo them one by one, or choose “Return to a time”.</p>
      </>,
    ),
  );
}
