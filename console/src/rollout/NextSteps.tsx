// After an abort or an undo: whose words say why, and what to do next.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { ChangeRequest } from '../changes/change';
import { Retry } from '../changes/Sequel';
import { configHref } from '../shell/links';
import { Button } from '../ui/controls';
import { actorName, counted } from '../ui/format';
import { FAILED } from './Cohort';

/** More configs than this are folded away. */
const NAMED_MAX = 5;

/** The words of the user who stopped the rollout, or else those of the first instance that failed. */
export function Quote({ change: { state, closed_by, reason, names, rollout } }: { change: ChangeRequest }): ReactNode {
  if (state === 'aborted' && closed_by && closed_by !== 'system') {
    return (
      reason && (
        <p>
          {actorName(closed_by, names)} gave the reason: <q>{reason}</q>
        </p>
      )
    );
  }
  const failed = rollout?.instances.find((one) => one.reason && FAILED.some((name) => name === one.state));
  return (
    failed && (
      <p>
        The instance <code>{failed.id}</code> reported: <q>{failed.reason}</q>
      </p>
    )
  );
}

function Target({ place, id, children }: { place: ConfigPlace; id: number; children?: ReactNode }): ReactElement {
  const name = `${place.key} in ${place.environment}`;
  return (
    <div className="row">
      <Button
        tone={children ? 'primary' : undefined}
        aria-label={children ? undefined : `Edit and try again: ${name}`}
        refusal={useWriteRefusal(place.project, place.environment)}
        to={configHref(place, { from: id }, 'edit')}
      >
        Edit and try again
      </Button>
      {children}
      <Link href={configHref(place)}>Open {name}</Link>
    </div>
  );
}

export function NextSteps({ change }: { change: ChangeRequest }): ReactElement {
  const { project, id, targets, target_count } = change;
  const places = targets.flatMap(({ kind, name, environment }) =>
    kind === 'config' && environment ? [{ project, environment, key: name }] : [],
  );
  const rows = places.map((place, at) => <Target key={at} place={place} id={id} />);
  return (
    <div className="part" role="group" aria-label="Next steps">
      {places[0] && target_count === 1 ? (
        <Target place={places[0]} id={id}>
          <Retry change={change} />
        </Target>
      ) : (
        <>
          <div className="row">
            <Retry change={change} />
            <span className="muted">Retry proposes the whole change again. An edit covers only its own config.</span>
          </div>
          {rows.slice(0, NAMED_MAX)}
          {rows.length > NAMED_MAX && (
            <details>
              <summary>{counted(rows.length - NAMED_MAX, 'more config')}</summary>
              <div className="stack">{rows.slice(NAMED_MAX)}</div>
            </details>
          )}
          {target_count > targets.length && (
            <small>The differences below name the other {counted(target_count - targets.length, 'config')}.</small>
          )}
        </>
      )}
    </div>
  );
}
