// The changes and the requests after which a service has become worse, each with its way back.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import type { AlertProps } from '../alerts/parts';
import { useReviewRefusals } from '../api/queries';
import type { Schemas } from '../api/request';
import { changeHref, configHref, href } from '../shell/links';
import { Button, EnvironmentBadge } from '../ui/controls';
import { counted } from '../ui/format';
import { openLazily } from './openLazily';

/** More changes than this are folded away. */
const NAMED_MAX = 3;

function Suspect({ project, change }: { project: string; change: Schemas['SuspectChange'] }): ReactElement {
  const { environment, key, revision } = change;
  const place = { project, environment, key };
  const refusals = useReviewRefusals(place);
  const [isBusy, setBusy] = useState(false);
  const undo = async (): Promise<void> => {
    setBusy(true);
    await openLazily(async () => (await import('./undoRejected')).undoRevision(place, revision));
    setBusy(false);
  };
  return (
    <div className="row suspect">
      <Link href={configHref(place, { tab: 'history' })}>
        <code>{key}</code>
      </Link>
      <EnvironmentBadge name={environment} />
      <small>
        revision {revision}
        {change.changed_again && ', changed again since'}
      </small>
      {change.undo && (
        <Button
          icon="undo"
          aria-label={`Undo revision ${revision} of ${key} in ${environment}`}
          aria-busy={isBusy}
          refusal={refusals('config:document:write')}
          onClick={() => isBusy || void undo()}
        >
          Undo
        </Button>
      )}
    </div>
  );
}

/** The page of the request has its abort and its undo, and says who may use them. */
function SuspectRequest({ project, suspect }: { project: string; suspect: Schemas['SuspectRequest'] }): ReactElement {
  const { id, action } = suspect;
  return (
    <div className="row suspect">
      <Link href={changeHref(project, id)}>Request #{id}</Link>
      {action && (
        <small>{action === 'abort' ? 'still rolling out: open it to abort it' : 'open it to undo all of it'}</small>
      )}
    </div>
  );
}

export function SuspectChanges({ project, alert: { harm, environment } }: AlertProps): ReactNode {
  if (!harm) return null;
  const requests = harm.change_requests ?? [];
  const rows = harm.changes.map((change) => (
    <Suspect key={`${change.revision} ${change.environment} ${change.key}`} project={project} change={change} />
  ));
  return (
    <div role="group" aria-label="Changes that may be the cause">
      {requests.map((suspect) => (
        <SuspectRequest key={suspect.id} project={project} suspect={suspect} />
      ))}
      {rows.slice(0, NAMED_MAX)}
      {rows.length > NAMED_MAX && (
        <details>
          <summary>{counted(rows.length - NAMED_MAX, 'more change')}</summary>
          {rows.slice(NAMED_MAX)}
        </details>
      )}
      {harm.changes_total > rows.length && (
        <small>Hidden from you: {counted(harm.changes_total - rows.length, 'change')}. </small>
      )}
      {harm.truncated && (
        <small>
          More configs changed then: see{' '}
          <Link href={href(`/projects/${project}/activity`, { env: environment })}>Activity</Link>.
        </small>
      )}
    </div>
  );
}
