// The next steps for the change request of an alert: undo, retry, or edit and try again.
import type { ReactElement, ReactNode } from 'react';
import { useRead, useReviewRefusals } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { CHANGE, isTakenBack } from '../changes/change';
import { Retry, Sequel } from '../changes/Sequel';
import StepOffer from '../flags/offers';
import { configHref } from '../shell/links';
import { Button } from '../ui/controls';

function EditAgain({ place, from }: { place: ConfigPlace; from: number }): ReactElement {
  return (
    <Button refusal={useReviewRefusals(place)('config:document:write')} to={configHref(place, { from }, 'edit')}>
      Edit and try again
    </Button>
  );
}

interface Props {
  project: string;
  id: number;
  /** The link to the page of the request, which also says why it cannot be read. */
  fallback: ReactNode;
}

export default function RequestSteps({ project, id, fallback }: Props): ReactNode {
  const change = useRead(request('get', CHANGE, { path: { project, change: id } })).data?.body;
  if (!change) return fallback;
  const [first] = change.targets;
  const environment = change.target_count === 1 && first?.kind === 'config' && first.environment;
  const isUnapplied = isTakenBack(change) || ['expired', 'withdrawn'].includes(change.state);
  return (
    <>
      <StepOffer change={change} />
      {environment && isUnapplied ? (
        <EditAgain place={{ project, environment, key: first.name }} from={id} />
      ) : (
        fallback
      )}
      {isTakenBack(change) ? <Retry change={change} /> : <Sequel change={change} />}
    </>
  );
}
