// The proposal of an assistant: its notice, and the dialog in which a user makes it their own request.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { useAction } from '../api/action';
import { request, withQuery } from '../api/request';
import { send, useActor } from '../api/session';
import { offerStoppedSteps } from '../flags/offers';
import { commit, randomKey } from '../review/commit';
import { expectation } from '../rollout/expectation';
import { cohortText } from '../rollout/plan';
import { changeHref } from '../shell/links';
import { At, Button, Checkbox, EnvironmentBadges } from '../ui/controls';
import { Dialog, closeDialog, conclude, showDialog } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Failure, Loading, Notice } from '../ui/states';
import { Ending } from './actions';
import { isProposal, nextStep, type NextStep } from './assistant';
import { CHANGE, pathOf, subject, type ChangeRequest } from './change';
import { progressOf } from './progress';

const SUBMIT: Record<NextStep, string> = {
  apply: 'Confirm and apply',
  start: 'Confirm and start rollout',
  wait: 'Confirm',
};

export function ProposalNotice({ change }: { change: ChangeRequest }): ReactNode {
  const { project, state, stale, confirmed_as } = change;
  if (confirmed_as) {
    return (
      <Notice>
        <p>
          This proposal goes on as <Link href={changeHref(project, confirmed_as)}>request #{confirmed_as}</Link>, which
          shows whether the change is live.
        </p>
      </Notice>
    );
  }
  if (!isProposal(change) || state !== 'open') return null;
  return (
    <Notice tone="warn">
      <strong>An assistant wrote this proposal, and nothing of it is live</strong>
      <p>
        The title is the assistant’s own words, so judge by the differences.
        {!stale && ' If you confirm it, it becomes your own request.'}
      </p>
    </Notice>
  );
}

/** `next` is the request that the confirmation would make. */
function Forecast({ next }: { next: ChangeRequest }): ReactElement {
  const { impact, plan } = next;
  const ahead = next.waits_for ?? next.locked_by;
  const when = ahead ? `after #${ahead}` : 'now';
  if (nextStep(next) !== 'wait') {
    return plan ? (
      <p>
        <strong>Its rollout starts {when}.</strong> It changes {subject(next)} in stages:{' '}
        {plan.stages.map(cohortText).join(' → ')}. {expectation(plan, impact)}
      </p>
    ) : (
      <p>
        <strong>It is applied {when}.</strong> That changes {subject(next)} at once, without stages.
      </p>
    );
  }
  return (
    <>
      <p>
        <strong>Nothing changes yet.</strong> Somebody has to apply the request once it is ready.
      </p>
      {impact.approvals_needed > 0 && (
        <p>
          It needs {counted(impact.approvals_needed, 'approval')}. Neither you nor the creator of the assistant’s key
          can approve it.
        </p>
      )}
      {impact.policies.map(
        ({ environment, freeze }) =>
          freeze && (
            <p key={environment}>
              {environment} is frozen until <At time={freeze.until} />: {freeze.reason}
            </p>
          ),
      )}
    </>
  );
}

function ConfirmDialog({ change }: { change: ChangeRequest }): ReactElement {
  const [key] = useState(randomKey);
  const [, navigate] = useLocation();
  const call = request('post', `${CHANGE}/confirm`, { path: pathOf(change) });
  const { data: next, error } = useQuery({
    queryKey: ['dry run', key],
    queryFn: async () => (await send(withQuery(call, { dry_run: true, apply: 'if_ready' }))).body,
    staleTime: Infinity,
    gcTime: 0,
  });
  const announced = next ? nextStep(next) : 'wait';
  const confirming = useAction({
    mutationFn: async () => {
      // A freeze may have ended since the dry run. The user has agreed only to what the dialog said.
      const apply = announced === 'wait' ? undefined : 'if_ready';
      const own = (await commit(withQuery(call, { apply }), key)).body as ChangeRequest;
      const goesOn = !!own.starts_by_itself;
      await conclude(goesOn ? progressOf(own) : `#${change.id} is confirmed as #${own.id}. Nothing is live yet.`);
      navigate(changeHref(own.project, own.id));
      if (goesOn) offerStoppedSteps(change);
    },
  });
  const refusal = error ? 'The server refuses this change.' : !next && 'The server is checking the change.';
  const failure = error ?? confirming.error;
  return (
    <Dialog title={`Confirm #${change.id}?`}>
      <div className="stack">
        <p>The proposal becomes your own request. The history names you and the assistant.</p>
        {next ? <Forecast next={next} /> : !error && <Loading />}
        <EnvironmentBadges names={(next ?? change).impact.environments} />
        {failure && <Failure error={failure} />}
        <footer className="row">
          <Button onClick={closeDialog}>Cancel</Button>
          <Button tone="primary" refusal={refusal} aria-busy={confirming.isPending} onClick={() => confirming.mutate()}>
            {SUBMIT[announced]}
          </Button>
        </footer>
      </div>
    </Dialog>
  );
}

function confirmRefusal(change: ChangeRequest, actor: string): string | undefined {
  if (change.actions?.includes('confirm')) return undefined;
  if (!actor.startsWith('user:')) return 'Only users confirm, never API keys.';
  return change.stale ? 'The proposal is stale.' : 'You need the right to propose this change.';
}

/** Confirm and reject. A change that is only partly in view is confirmed only with an acknowledgement. */
export function Confirming({ change, isPartial }: { change: ChangeRequest; isPartial: boolean }): ReactElement {
  const [isAcknowledged, setAcknowledged] = useState(false);
  const actor = useActor();
  const refusal = confirmRefusal(change, actor);
  return (
    <>
      {isPartial && !refusal && (
        <div className="notice warn">
          <Checkbox
            label="I confirm without seeing all of this change"
            checked={isAcknowledged}
            onChange={({ target }) => setAcknowledged(target.checked)}
          />
        </div>
      )}
      <footer className="row">
        <Button
          tone="primary"
          icon="check"
          refusal={
            refusal ?? (isPartial && !isAcknowledged && 'Not all of this change is in view. Tick the box first.')
          }
          onClick={() => showDialog(<ConfirmDialog change={change} />)}
        >
          Confirm
        </Button>
        {actor !== change.created_by && <Ending change={change} />}
      </footer>
    </>
  );
}
