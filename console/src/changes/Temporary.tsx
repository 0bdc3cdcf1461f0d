// Temporary changes that are in force: which values return, when, and the button that ends one early.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { useEnvironmentList, useOpenRequests, useReviewRefusals } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { send } from '../api/session';
import { chainOf } from '../matrix/cells';
import { named } from '../review/gaps';
import { changeHref } from '../shell/links';
import { At, Button } from '../ui/controls';
import { ask, conclude } from '../ui/dialogs';
import { actorName } from '../ui/format';
import { Notice } from '../ui/states';
import { CHANGE, pathOf, subject, type ChangeRequest } from './change';
import { endOf, placeText, temporaryValues } from './ends';
import { progressOf } from './progress';

/** Takes a temporary request, or the end of any temporary change. */
export function askToEnd(change: ChangeRequest): void {
  const values = change.ends ? named(change.ends.values.map(placeText)) : `its values of ${subject(change)}`;
  ask({
    title: `${change.project}: End the temporary change now?`,
    submit: 'End now',
    content: <p>This takes back {values}. Other values stay as they are, and it needs no approval.</p>,
    action: async () => {
      const { status, body } = await send(request('post', `${CHANGE}/undo`, { path: pathOf(change) }));
      await conclude(status === 202 ? progressOf(body) : 'The temporary change has ended.');
    },
  });
}

export function EndNow({ end }: { end: ChangeRequest }): ReactNode {
  const { environment, key } = end.ends?.values[0] ?? {};
  // A list of requests has no `actions`.
  const refusal = useReviewRefusals({ project: end.project, environment, key })('config:document:write');
  if (end.state !== 'open' || end.waits_for) return null;
  return (
    <Button refusal={refusal} onClick={() => askToEnd(end)}>
      End now
    </Button>
  );
}

export function EndNotice({ end, children }: { end: ChangeRequest; children?: ReactNode }): ReactElement {
  const { project, id, names, ends, not_before = '', state, waits_for } = end;
  const origin = ends?.change_request;
  return (
    <Notice>
      <div className="row">
        <div>
          <strong>
            Temporary until <At time={not_before} />
          </strong>
          <p>
            {actorName(ends?.created_by ?? '', names)} has set {named(ends?.values.map(placeText) ?? [])}
            {origin && (
              <>
                {' '}
                with <Link href={changeHref(project, origin)}>request #{origin}</Link>
              </>
            )}
            . <Link href={changeHref(project, id)}>Request #{id}</Link> takes that back
            {state === 'rolling' ? ', and is rolling out' : waits_for ? ` after #${waits_for}` : ' by itself'}.
          </p>
        </div>
        {children && <span className="push">{children}</span>}
      </div>
    </Notice>
  );
}

/** On the page of a temporary request, while it is in force. */
export function InForce({ change }: { change: ChangeRequest }): ReactNode {
  const end = endOf(useOpenRequests(change.project).data ?? [], change);
  return end && <EndNotice end={end} />;
}

/** The ends for a config, in its own layer or in a base. */
export function useEnds({ project, environment, key }: ConfigPlace): ChangeRequest[] {
  const layers = chainOf(environment, useEnvironmentList(project).data ?? []);
  return (useOpenRequests(project).data ?? []).filter((end) => temporaryValues(end, layers, key).length > 0);
}

export function TemporaryNotices({ place }: { place: ConfigPlace }): ReactNode {
  return useEnds(place).map((end) => (
    <EndNotice key={end.id} end={end}>
      <EndNow end={end} />
    </EndNotice>
  ));
}
