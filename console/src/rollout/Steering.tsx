// The buttons of a rollout. The server says which are allowed.
import type { ReactElement } from 'react';
import { request, withQuery, type Schemas } from '../api/request';
import { send } from '../api/session';
import { CHANGE, pathOf, type ChangeRequest } from '../changes/change';
import { Button, Checkbox, Field } from '../ui/controls';
import { ask } from '../ui/dialogs';

const STEPS = {
  pause: ['Pause', 'is paused', 'The cohort keeps the change, and does not grow. A failure still aborts the rollout.'],
  resume: ['Resume', 'goes on', 'The stage ends once it is healthy and its bake time has passed.'],
  advance: ['Advance', 'goes on', 'This releases the manual stage. It still ends only while it is healthy.'],
  abort: ['Abort', 'is aborted', 'Every instance gets the stable config again. The request cannot be opened again.'],
} as const;
const NO_RIGHT = 'You need the right to propose this change, or to approve it.';
const NO_APPROVER = 'The policy leaves this to an approver.';

function Step({
  change,
  step,
  early,
}: {
  change: ChangeRequest;
  step: keyof typeof STEPS;
  early?: string;
}): ReactElement {
  const [verb, done, consequence] = STEPS[step];
  const isAllowed = change.actions?.includes(step);
  const open = (): void =>
    ask({
      title: `${verb} the rollout of #${change.id}?`,
      submit: verb,
      tone: step === 'abort' ? 'danger' : undefined,
      done: `The rollout of #${change.id} ${done}.`,
      content: (
        <>
          <p>{consequence}</p>
          <Field label="Reason" name="reason" maxLength={1000} spellCheck />
          {step === 'abort' && (
            <Checkbox
              name="now"
              value="true"
              label="If instances need a restart, restart them all at once, even if the service goes down"
            />
          )}
        </>
      ),
      action: ({ text }) =>
        send(
          withQuery(request('post', `${CHANGE}/${step}`, { path: pathOf(change) }), {
            message: text('reason').trim(),
            now: text('now'),
          }),
        ),
    });
  const tone = step === 'abort' ? 'danger' : step !== 'pause' && isAllowed ? 'primary' : undefined;
  return (
    <Button
      tone={tone}
      refusal={!isAllowed && (early ?? (change.actions?.includes('abort') ? NO_APPROVER : NO_RIGHT))}
      onClick={open}
    >
      {verb}
    </Button>
  );
}

/** Skips the pace at which instances return after an abort or an undo. */
export function ReturnNow({ change }: { change: ChangeRequest }): ReactElement {
  const open = (): void =>
    ask({
      title: `Return all instances from #${change.id} now?`,
      submit: 'Return all now',
      tone: 'danger',
      done: 'The instances no longer wait for their turn.',
      content: (
        <p>
          This only affects instances that need a restart to change their configs. Those return a few at a time; if they
          all restart at once, the service may go down.
        </p>
      ),
      action: () => send(request('post', `${CHANGE}/abort`, { path: pathOf(change), query: { now: true } })),
    });
  return (
    <Button tone="danger" refusal={!change.actions?.includes('abort') && NO_RIGHT} onClick={open}>
      Return all now
    </Button>
  );
}

export function Steering({ change, rollout }: { change: ChangeRequest; rollout: Schemas['Rollout'] }): ReactElement {
  const isPaused = rollout.phase === 'paused' || change.actions?.includes('resume');
  const early = rollout.phase === 'manual' ? undefined : 'Possible while the stage waits for it, after its bake time.';
  return (
    <div className="row">
      {change.plan?.stages[rollout.stage - 1]?.manual && <Step change={change} step="advance" early={early} />}
      <Step change={change} step={isPaused ? 'resume' : 'pause'} />
      <Step change={change} step="abort" />
    </div>
  );
}
