// The dialog that shows stale steps on the present rules of their flags, and schedules them again with one click.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { messageOf } from '../alerts/kinds';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import { useActor } from '../api/session';
import { ApiError } from '../api/transport';
import type { ChangeRequest } from '../changes/change';
import { InWords } from '../review/InWords';
import { meaningOf } from '../review/meaning';
import { difference } from '../activity/difference';
import { At, Button } from '../ui/controls';
import { Dialog, announce, closeDialog, conclude } from '../ui/dialogs';
import { Diff } from '../ui/Diff';
import { counted, sentence } from '../ui/format';
import { Failure, Loaded, Notice } from '../ui/states';
import { endRenewed, planRenewals, submitRenewal, type Renewal } from './rescheduling';
import { StepNotices } from './StepNotices';
import { isBestLeftToAuthor } from './stopped';

function Item({
  renewal: { old, place, step, obstacle },
  outcome,
}: {
  renewal: Renewal;
  outcome?: string;
}): ReactElement {
  return (
    <li className="panel effect">
      <header>
        <strong>
          <At time={old.not_before ?? ''} />
        </strong>{' '}
        <span>
          <code>{place.key}</code> in {place.environment}, formerly #{old.id}
          {old.plan && ', as a rollout'}
        </span>{' '}
        {step && <strong>{outcome}</strong>}
      </header>
      {step ? (
        <InWords meaning={meaningOf(step.before, step.after)}>
          <Diff text={difference(step.before, step.after)} />
        </InWords>
      ) : (
        <p>
          <strong>This step is left out.</strong> {sentence(messageOf({ message: obstacle }))}
        </p>
      )}
    </li>
  );
}

function Confirmation({ renewals }: { renewals: Renewal[] }): ReactElement {
  const actor = useActor();
  const [ids, setIds] = useState<Record<number, number>>({});
  const steps = renewals.flatMap(({ step }) => step ?? []);
  const count = counted(steps.length, 'step');
  const saving = useAction({
    mutationFn: async () => {
      for (const renewal of renewals) {
        if (!renewal.step) continue;
        const id = await submitRenewal(renewal, renewal.step);
        setIds((earlier) => ({ ...earlier, [renewal.old.id]: id }));
        await endRenewed(renewal.old, id);
      }
    },
    onSuccess: () => conclude(`${count} ${steps.length === 1 ? 'is' : 'are'} scheduled again.`),
    onError: () => {
      // The user may have closed the dialog meanwhile.
      announce('Not all steps are scheduled again.');
      void reload();
    },
  });
  const shouldLeave =
    saving.isIdle &&
    renewals.some(({ old, step }) => isBestLeftToAuthor(old, actor, step?.result.impact?.approvals_needed));
  const isUnknown = saving.error instanceof ApiError && saving.error.isTransient;
  const failed = renewals.find(({ old, step }) => step && !ids[old.id]);
  const outcome = (renewal: Renewal): string | undefined => {
    if (ids[renewal.old.id]) return `Scheduled as #${ids[renewal.old.id]}.`;
    if (!saving.error) return undefined;
    return isUnknown && renewal === failed ? 'It may have been scheduled.' : 'Not scheduled.';
  };
  return (
    <div className="stack">
      <p>
        These steps will not run, because their flag or an earlier step has changed. Each can make its change on the
        present rules instead, with its time, its rollout plan and its reason. Approvals do not carry over.
      </p>
      {steps.length < renewals.length && (
        <Notice tone="warn">
          {counted(renewals.length - steps.length, 'step')} cannot be scheduled again. The list says why.
        </Notice>
      )}
      {shouldLeave && (
        <Notice tone="warn">
          It is best to leave these steps to their author, who finds them in the Inbox. They need approval, and there
          may be nobody else who can approve yours.
        </Notice>
      )}
      {renewals.some(({ old, step }) => step && old.created_by !== actor) && (
        <Notice>
          If you schedule these steps again, you become their author, so you cannot approve them. If you may reject the
          old ones, this rejects them. Otherwise they stay until their author withdraws them.
        </Notice>
      )}
      <StepNotices steps={steps} />
      <ol className="stack" aria-label="Steps">
        {renewals.map((renewal) => (
          <Item key={renewal.old.id} renewal={renewal} outcome={outcome(renewal)} />
        ))}
      </ol>
      <footer className="row saving">
        {saving.error && <Failure error={saving.error} />}
        {saving.error && (
          <Notice tone="warn">See Coming changes on the page of the flag, which offers the rest again.</Notice>
        )}
        {!shouldLeave && (
          <Button onClick={closeDialog}>{saving.error || steps.length === 0 ? 'Done' : 'Not now'}</Button>
        )}
        {!saving.error && steps.length > 0 && (
          <Button
            tone={shouldLeave ? undefined : 'primary'}
            aria-busy={saving.isPending}
            onClick={() => saving.isIdle && saving.mutate()}
          >
            Schedule {count} again
          </Button>
        )}
        {shouldLeave && (
          <Button tone="primary" onClick={closeDialog}>
            Leave it to the author
          </Button>
        )}
      </footer>
    </div>
  );
}

export function RescheduleDialog({ stopped }: { stopped: ChangeRequest[] }): ReactElement {
  const plan = useQuery({
    queryKey: ['dry run', 'renewals', stopped],
    queryFn: () => planRenewals(stopped),
    staleTime: Infinity,
    gcTime: 0,
  });
  return (
    <Dialog title="Schedule the stopped steps again" kind="wide">
      <Loaded query={plan}>{(renewals) => <Confirmation renewals={renewals} />}</Loaded>
    </Dialog>
  );
}
