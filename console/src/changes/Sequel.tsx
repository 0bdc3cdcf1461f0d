// The buttons of a change request that has ended: undo and retry. The server says which are allowed.
import { useQuery } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { useLocation } from 'wouter';
import { useAutomaticEnvironments, useOpenRequests } from '../api/queries';
import { request, withQuery, type ApiRequest } from '../api/request';
import { send } from '../api/session';
import { dryRun } from '../review/dryRun';
import { Diffs, Gaps } from '../review/Effects';
import { gapsOf } from '../review/gaps';
import { review } from '../review/Review';
import { keptTerms } from '../review/terms';
import { Warnings } from '../review/Warnings';
import { changeHref } from '../shell/links';
import { At, Button, Field } from '../ui/controls';
import { ask, conclude } from '../ui/dialogs';
import { sentence } from '../ui/format';
import { Loading, Notice } from '../ui/states';
import { CHANGE, isGuarded, pathOf, subject, titleOf, type ChangeRequest } from './change';
import { endOf } from './ends';
import { IntendedEffects } from './IntendedEffects';
import { progressOf } from './progress';
import { EndNow, askToEnd } from './Temporary';

/** The values that an undo changes, and the keys in use that it removes. It is urgent, so its button does not wait. */
function UndoEffects({ call }: { call: ApiRequest }): ReactElement {
  const { data, error } = useQuery({ queryKey: ['dry run', call], queryFn: () => dryRun(call), gcTime: 0 });
  if (error) return <Notice tone="warn">The check of this undo failed. {sentence(error.message)}</Notice>;
  if (!data) return <Loading />;
  const effects = (data.result.effects ?? []).filter(({ kind }) => kind !== 'change_request');
  return (
    <>
      <Warnings of={data.result.impact} />
      <Gaps gaps={gapsOf(effects)} />
      <Diffs effects={effects} />
    </>
  );
}

/** The approval of a plan covers an undo during its guard. Any other undo is an ordinary change. */
export function undoRequest(change: ChangeRequest): void {
  const { project, id } = change;
  if (change.for_seconds) return askToEnd(change);
  const call = request('post', `${CHANGE}/undo`, { path: pathOf(change) });
  const texts = { title: `Undo #${id}?`, submit: 'Undo', done: `#${id} is undone.` };
  // The server puts the number of the request before the message.
  if (!isGuarded(change)) return review({ ...texts, message: titleOf(change), call: () => call });
  ask({
    ...texts,
    title: `${project}: ${texts.title}`,
    kind: 'wide',
    tone: 'danger',
    content: (
      <>
        <p>This returns {subject(change)} to the earlier documents at once, as a new version.</p>
        <UndoEffects call={call} />
        <Field label="Reason" name="reason" maxLength={1000} spellCheck />
      </>
    ),
    action: ({ text }) => send(withQuery(call, { message: text('reason').trim() })),
  });
}

export function Retry({ change }: { change: ChangeRequest }): ReactElement {
  const [, navigate] = useLocation();
  const automatic = useAutomaticEnvironments(change.project);
  const retry = (): void => {
    const { not_before } = keptTerms(change, Date.now());
    const mayStart = !change.not_before && change.impact.environments.some((name) => automatic.includes(name));
    ask({
      title: `${change.project}: Retry #${change.id}?`,
      submit: 'Retry',
      content: (
        <>
          {mayStart ? (
            <p>This rolls the same change out again as a new request, at once unless that needs an approval.</p>
          ) : (
            <p>
              This proposes the same change as a new request{!not_before && ', and does not start it'}. Approvals can
              carry over only after an automatic abort.
            </p>
          )}
          {change.not_before && (
            <p>
              It was scheduled for <At time={change.not_before} />
              {not_before ? ', and keeps that time.' : ', which has passed. The new request is applied by hand.'}
            </p>
          )}
          <IntendedEffects change={change} />
        </>
      ),
      action: async ({ all }) => {
        const call = request('post', `${CHANGE}/retry`, { path: pathOf(change) });
        const ignored = { ignore: all('ignore'), ignore_route: all('ignore_route') };
        const { body } = await send(withQuery(call, { ...ignored, apply: mayStart ? 'if_ready' : undefined }));
        await conclude(progressOf(body));
        navigate(changeHref(body.project, body.id));
      },
    });
  };
  const refusal = 'A retry needs the right to propose this change, and no other change may have changed its values.';
  return (
    <Button icon="restart" refusal={!change.actions?.includes('retry') && refusal} onClick={retry}>
      Retry
    </Button>
  );
}

/** A rollout that was taken back has its buttons among its next steps. */
export function Sequel({ change }: { change: ChangeRequest }): ReactNode {
  const end = endOf(useOpenRequests(change.for_seconds ? change.project : undefined).data ?? [], change);
  if (end) return <EndNow end={end} />;
  if (change.actions?.includes('retry')) return <Retry change={change} />;
  if (change.state !== 'applied' || change.for_seconds || change.targets.some(({ kind }) => kind !== 'config'))
    return null;
  const refusal = 'An undo needs the right to change these configs, and its values must not have changed since.';
  return (
    <Button tone="danger" refusal={!change.actions?.includes('undo') && refusal} onClick={() => undoRequest(change)}>
      Undo
    </Button>
  );
}
