// Undoes the change that made a config bad. If several changes may be the cause, the user chooses.
import type { ReactElement } from 'react';
import { ChangeEntry } from '../activity/ChangeEntry';
import { reviewUndo, undoMessage } from '../activity/undo';
import { ALERTS, rejectingIn } from '../alerts/kinds';
import { CONFIG, request, withQuery, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { CHANGE, isGuarded, subject, type ChangeRequest } from '../changes/change';
import { INSTANCES } from '../fleet/useFleets';
import { askToEnd } from '../changes/Temporary';
import { review } from '../review/Review';
import { configHref, editorHref } from '../shell/links';
import { Button, Field, When } from '../ui/controls';
import { ask, closeDialog, tell } from '../ui/dialogs';
import { author } from '../ui/format';
import { Failure, Notice } from '../ui/states';
import { suspectsOf, type Evidence } from './suspects';

type Change = Schemas['HistoryItem'];

const SUSPECTS_MAX = 10;

async function readEvidence({ project, environment, key }: ConfigPlace): Promise<Evidence> {
  const query = { state: 'rejected', page_size: 1000 } as const;
  const instances = request('get', INSTANCES, { path: { project, environment }, query: { ...query, key } });
  const alerts = (['open', 'acknowledged'] as const).map((state) =>
    send(request('get', ALERTS, { path: { project }, query: { state, page_size: 1000 } })),
  );
  const [fleet, ...lists] = await Promise.all([send(instances), ...alerts]);
  const rejecting = fleet.body.items.filter(({ rejected }) => rejected?.some((one) => one.key === key));
  return {
    processed: rejecting.length > 0 ? Math.max(...rejecting.map((one) => one.applied_revision)) : undefined,
    isAmongOthers: rejecting.every(({ rejected = [], held_back = [] }) => rejected.length - held_back.length > 1),
    since: lists.flatMap(({ body }) => body.items).find((alert) => rejectingIn(alert) === environment)?.created_at,
  };
}

function Origin({ place, change, whole }: { place: ConfigPlace; change: Change; whole?: ChangeRequest }): ReactElement {
  return (
    <Notice>
      <p>
        {author(change)} made this change <When at={change.created_at} />
        {change.message ? `: “${change.message}”` : '.'}
      </p>
      {change.environment !== place.environment && (
        <p>
          It was made in <strong>{change.environment}</strong>, from which {place.environment} inherits.
        </p>
      )}
      {whole && (
        <p>
          This undoes all of request #{whole.id}, which changed {subject(whole)}.
        </p>
      )}
    </Notice>
  );
}

/** The approval of a plan covers an undo during its guard, so that needs no review. */
function undoRequest(place: ConfigPlace, change: Change, whole: ChangeRequest): void {
  if (whole.for_seconds) return askToEnd(whole);
  const call = request('post', `${CHANGE}/undo`, { path: { project: place.project, change: whole.id } });
  const texts = { title: `Undo request #${whole.id}`, submit: 'Undo the change', done: `#${whole.id} is undone.` };
  const note = <Origin key="origin" place={place} change={change} whole={whole} />;
  const message = undoMessage(change);
  if (!isGuarded(whole)) return review({ ...texts, note, message, call: () => call });
  ask({
    ...texts,
    content: (
      <>
        {note}
        <p>Its rollout is still guarded, so the earlier documents return at once, without an approval.</p>
        <Field label="Message" name="message" maxLength={1000} spellCheck defaultValue={message} />
      </>
    ),
    action: ({ text }) => send(withQuery(call, { message: text('message').trim() })),
  });
}

async function openUndo(place: ConfigPlace, change: Change): Promise<void> {
  const { project } = place;
  const id = change.review?.change_request;
  if (change.kind === 'base')
    throw new Error(`${change.environment} got another base. Set its earlier base again on the page Settings.`);
  // Whoever may not read or undo the whole request may still undo its change to this config. The review shows which.
  const whole = id && (await send(request('get', CHANGE, { path: { project, change: id } })).catch(() => undefined));
  if (whole && whole.body.actions?.includes('undo')) return undoRequest(place, change, whole.body);
  const owner = { ...place, environment: change.environment ?? place.environment };
  return reviewUndo(owner, change, <Origin place={place} change={change} />);
}

function OtherWays({ place }: { place: ConfigPlace }): ReactElement {
  return (
    // The history may be on this very page, which then would not close the dialog.
    <div className="row" onClick={closeDialog}>
      <Button to={configHref(place, { tab: 'history' })}>Show the history</Button>
      <Button to={editorHref(place)}>Edit the config</Button>
    </div>
  );
}

function undo(place: ConfigPlace, change: Change): Promise<void> {
  return openUndo(place, change).catch((error: Error) =>
    tell(
      'This change cannot be undone',
      <>
        <Failure error={error} />
        <OtherWays place={place} />
      </>,
    ),
  );
}

/** `place` is the config whose own layer the revision changed. */
export async function undoRevision(place: ConfigPlace, revision: number): Promise<void> {
  const query = { page_size: SUSPECTS_MAX };
  const history = await send(request('get', `${CONFIG}/history`, { path: place, query }));
  const change = history.body.items.find((one) => one.revision === revision);
  if (!change) throw new Error(`Revision ${revision} is no longer among the last changes of ${place.key}.`);
  return undo(place, { ...change, environment: place.environment });
}

/**
 * `place` is the config that instances reject. The change may have been made in one of its bases. `isCause` says that it
 * stands out among the configs that are rejected with it.
 */
export async function undoRejected(place: ConfigPlace, isCause: boolean): Promise<void> {
  const query = { layer: 'effective', page_size: SUSPECTS_MAX } as const;
  const [history, evidence] = await Promise.all([
    send(request('get', `${CONFIG}/history`, { path: place, query })),
    readEvidence(place),
  ]);
  const { changes, doubt } = suspectsOf(history.body.items, isCause ? { ...evidence, isAmongOthers: false } : evidence);
  if (changes[0] && !doubt) return undo(place, changes[0]);
  tell(
    `Undo a change of ${place.key} in ${place.environment}`,
    <>
      <Notice tone="warn">{doubt}</Notice>
      {changes.length > 0 && (
        <ol className="panel" aria-label="Changes that may be the cause">
          {changes.map((change) => (
            <ChangeEntry key={change.revision} project={place.project} change={change} seenFrom={place}>
              <Button onClick={() => void undo(place, change)}>Undo</Button>
            </ChangeEntry>
          ))}
        </ol>
      )}
      <OtherWays place={place} />
    </>,
    'wide',
  );
}
