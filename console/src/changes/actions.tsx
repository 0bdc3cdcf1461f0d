// The buttons of an open change request. The server says which are allowed; this file only says why one is not.
import { useState, type ReactElement } from 'react';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import { request, withQuery } from '../api/request';
import { send, useActor } from '../api/session';
import { offerStoppedSteps } from '../flags/offers';
import { Button, Checkbox, EnvironmentBadges, Field } from '../ui/controls';
import { announce, ask, conclude } from '../ui/dialogs';
import { sentence } from '../ui/format';
import { Failure } from '../ui/states';
import { isProposal } from './assistant';
import { CHANGE, pathOf, subject, type ChangeRequest } from './change';
import { progressOf } from './progress';

const NO_APPROVER = 'You need the right to approve changes, which the role admin has.';
const STALE = 'The request is stale.';

function approvalRefusal(change: ChangeRequest, actor: string): string | undefined {
  if (change.actions?.includes('approve')) return undefined;
  if (!actor.startsWith('user:')) return 'Only users approve, never API keys.';
  if (change.created_by === actor) return 'Another user has to approve your request.';
  if (change.approvals.some(({ created_by }) => created_by === actor)) return 'You have approved it.';
  if (change.stale) return STALE;
  const { policies } = change.impact;
  if (policies.length > 0 && policies.every(({ approvers }) => approvers?.every((id) => `user:${id}` !== actor)))
    return 'The policy names other approvers.';
  if (change.assistant) return `${NO_APPROVER} Whoever created the assistant's key cannot approve.`;
  return change.created_by.startsWith('api-key:')
    ? `${NO_APPROVER} Whoever created or rotated the author's key cannot approve.`
    : NO_APPROVER;
}

function applyRefusal(change: ChangeRequest): string | undefined {
  if (change.waits_for) return `It starts by itself after #${change.waits_for}.`;
  if (change.actions?.includes('apply')) return undefined;
  const failed = change.checks?.find(({ passed }) => !passed);
  return change.stale
    ? STALE
    : failed
      ? sentence(failed.detail)
      : 'You need the right to propose this change, or to approve it yourself.';
}

function apply(change: ChangeRequest): void {
  const { id, plan, locked_by } = change;
  ask({
    title: plan ? `Start the rollout of #${id}?` : `Apply #${id}?`,
    submit: plan ? 'Start rollout' : 'Apply',
    content: (
      <>
        <p>
          This changes {subject(change)} {plan ? 'stage by stage, and locks it until the end' : 'at once'}.
          {locked_by && ` It first waits for the rollout of #${locked_by}, and then starts by itself.`}
        </p>
        <EnvironmentBadges names={change.impact.environments} />
      </>
    ),
    action: async () => {
      const { body } = await send(
        request('post', `${CHANGE}/apply`, { path: pathOf(change), query: { apply: 'if_ready' } }),
      );
      await conclude(progressOf(body, change.impact));
      offerStoppedSteps(change);
    },
  });
}

/** Approve, apply and reject. A change that is only partly in view is approved only with an acknowledgement. */
export function Advancing({ change, isPartial }: { change: ChangeRequest; isPartial: boolean }): ReactElement {
  const [isAcknowledged, setAcknowledged] = useState(false);
  const actor = useActor();
  const notApprove = approvalRefusal(change, actor);
  const notApply = applyRefusal(change);
  const approval = useAction({
    mutationFn: () =>
      send(request('post', `${CHANGE}/approvals`, { path: pathOf(change), body: { digest: change.digest } })),
    onSuccess: () => announce(`You have approved #${change.id}.`),
    onSettled: reload,
  });
  return (
    <>
      {approval.error && <Failure error={approval.error} />}
      {isPartial && !notApprove && (
        <div className="notice warn">
          <Checkbox
            label="I approve without seeing all of this change"
            checked={isAcknowledged}
            onChange={({ target }) => setAcknowledged(target.checked)}
          />
        </div>
      )}
      <footer className="row">
        <Button
          tone={!notApprove && notApply ? 'primary' : undefined}
          icon="check"
          refusal={
            notApprove ?? (isPartial && !isAcknowledged && 'Not all of this change is in view. Confirm that first.')
          }
          aria-busy={approval.isPending}
          onClick={() => approval.mutate()}
        >
          Approve
        </Button>
        <Button tone={notApply ? undefined : 'primary'} refusal={notApply} onClick={() => apply(change)}>
          {change.plan ? 'Start rollout' : 'Apply'}
        </Button>
        {actor !== change.created_by && <Ending change={change} />}
      </footer>
    </>
  );
}

/** Withdraw for the author, reject for everybody else. */
export function Ending({ change }: { change: ChangeRequest }): ReactElement {
  const isOwn = useActor() === change.created_by;
  const [action, verb, done] = isOwn
    ? (['withdraw', 'Withdraw', 'withdrawn'] as const)
    : (['reject', 'Reject', 'rejected'] as const);
  const end = (): void =>
    ask({
      title: `${verb} #${change.id}?`,
      submit: verb,
      tone: 'danger',
      done: `#${change.id} is ${done}.`,
      content: (
        <Field
          label="Reason"
          name="reason"
          maxLength={1000}
          spellCheck
          hint="A request that has ended cannot be opened again."
        />
      ),
      action: ({ text }) =>
        send(
          withQuery(request('post', `${CHANGE}/${action}`, { path: pathOf(change) }), {
            message: text('reason').trim(),
          }),
        ),
    });
  const refusal =
    !change.actions?.includes(action) &&
    (isProposal(change) ? 'You need the right to propose or to approve this change.' : NO_APPROVER);
  return (
    <Button tone="danger" refusal={refusal} onClick={end}>
      {verb}
    </Button>
  );
}
