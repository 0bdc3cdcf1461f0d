// The dialog that schedules steps: their form, their review, and how many of them were scheduled.
import { useRef, useState, type ReactElement } from 'react';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { ApiError } from '../api/transport';
import { Diffs, Gaps } from '../review/Effects';
import { gapsOf } from '../review/gaps';
import { At, Button, Checkbox, Field, Select } from '../ui/controls';
import { Dialog, announce, closeDialog, conclude } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Failure, Notice } from '../ui/states';
import { CODE_OPTION, variantOptions } from './Builder';
import { USER } from './conditions';
import { definitionOf, isOn } from './definition';
import { offVariantOf } from './kill';
import { CODE, idOf, nameOf } from './rules';
import { planSchedule, submitStep, type PlannedSchedule } from './scheduling';
import { StepNotices } from './StepNotices';
import { scheduleFault, type Schedule, type Step } from './steps';
import { outlineOf, stateOf, stepTitleOf } from './words';

function firstSchedule(document: string): Schedule {
  const { variants, undecided } = definitionOf(document);
  const rest = offVariantOf(document) ?? nameOf(variants, undecided) ?? variants[0]?.name ?? '';
  const variant = variants.find(({ name }) => name !== rest)?.name ?? rest;
  const steps = ['10', '50', '100'].map((percent) => ({ time: '', percent }));
  return { variant, rest, keyless: rest, turnsOn: stateOf(document) === 'Disabled', steps };
}

interface FieldsProps {
  document: string;
  schedule: Schedule;
  onChange: (next: Partial<Schedule>) => void;
}

function Fields({ document, schedule, onChange }: FieldsProps): ReactElement {
  const { variants } = definitionOf(document);
  const { steps } = schedule;
  const adding = useRef<HTMLButtonElement>(null);
  const choice = (label: string, part: 'variant' | 'rest' | 'keyless'): ReactElement => (
    <Select
      label={label}
      options={[...variantOptions(variants), ...(part === 'keyless' ? [CODE_OPTION] : [])]}
      value={idOf(variants, schedule[part]) ?? CODE}
      onChange={(event) => onChange({ [part]: nameOf(variants, event.target.value) })}
    />
  );
  const change = (at: number, step: Step): void => onChange({ steps: steps.with(at, step) });
  return (
    <>
      <p className="muted">
        Each step sets the percentages of the fallback; the rules before it stay. Times are in your time zone.
      </p>
      <div className="filters">
        {choice('The share gets', 'variant')}
        {choice('The other users get', 'rest')}
        {choice(`Contexts without a ${USER} get`, 'keyless')}
      </div>
      {steps.map((step, at) => (
        <div key={at} className="filters flag-step">
          <Field
            label={`Time of step ${at + 1}`}
            type="datetime-local"
            value={step.time}
            onChange={(event) => change(at, { ...step, time: event.target.value })}
          />
          <Field
            label={`% in step ${at + 1}`}
            className="percent"
            inputMode="numeric"
            value={step.percent}
            onChange={(event) => change(at, { ...step, percent: event.target.value })}
          />
          <Button
            tone="quiet"
            icon="close"
            aria-label={`Remove step ${at + 1}`}
            refusal={steps.length === 1 && 'A schedule needs a step.'}
            onClick={() => {
              onChange({ steps: steps.toSpliced(at, 1) });
              adding.current?.focus();
            }}
          />
        </div>
      ))}
      <div>
        <Button ref={adding} icon="plus" onClick={() => onChange({ steps: [...steps, { time: '', percent: '' }] })}>
          Add a step
        </Button>
      </div>
      {!isOn(document) && !schedule.turnsOn && (
        <Notice tone="warn">
          The flag is {stateOf(document).toLowerCase()}, and these steps do not turn it on. Their percentages reach no
          user until it is on.
        </Notice>
      )}
      {!isOn(document) && (
        <Checkbox
          label="Turn the flag on with the first step"
          checked={schedule.turnsOn}
          onChange={(event) => onChange({ turnsOn: event.target.checked })}
        />
      )}
    </>
  );
}

interface ConfirmationProps {
  place: ConfigPlace;
  plan: PlannedSchedule;
  message: string;
  onMessage: (text: string) => void;
  onBack: () => void;
}

function Confirmation({ place, plan, message, onMessage, onBack }: ConfirmationProps): ReactElement {
  const { steps, revision } = plan;
  const [ids, setIds] = useState<number[]>([]);
  const saving = useAction({
    mutationFn: async () => {
      for (const [at, step] of steps.entries()) {
        const text = `${message.trim()} (step ${at + 1} of ${steps.length}: ${stepTitleOf(step.after)})`;
        const id = await submitStep(place, step, text, at === 0 ? revision : undefined);
        setIds((earlier) => [...earlier, id]);
      }
    },
    onSuccess: () =>
      conclude(`${counted(steps.length, 'step')} of ${place.key} ${steps.length === 1 ? 'is' : 'are'} scheduled.`),
    onError: () => {
      // The user may have closed the dialog meanwhile.
      announce(`Not all steps of ${place.key} are scheduled.`);
      void reload();
    },
  });
  const isUnknown = saving.error instanceof ApiError && saving.error.isTransient;
  const outcome = (at: number): string => {
    if (ids[at]) return `Scheduled as #${ids[at]}.`;
    return isUnknown && at === ids.length ? 'It may have been scheduled.' : 'Not scheduled.';
  };
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        if (saving.isIdle) saving.mutate();
      }}
    >
      <StepNotices steps={steps} />
      <ol className="stack" aria-label="Steps">
        {steps.map(({ time, after, result }, at) => (
          <li key={time}>
            <strong>
              <At time={time} />
            </strong>{' '}
            {saving.error && <strong>· {outcome(at)}</strong>}
            <p>{outlineOf(after)}</p>
            <Gaps gaps={gapsOf(result.effects ?? [])} />
            <details>
              <summary>Differences from the flag before these steps</summary>
              <Diffs effects={result.effects ?? []} />
            </details>
          </li>
        ))}
      </ol>
      {saving.error && (
        <>
          <Notice tone="warn">
            {ids.length} of {counted(steps.length, 'step')} {ids.length === 1 ? 'is' : 'are'} scheduled
            {ids.length > 0 && ', and will run unless you withdraw them'}. See Coming changes on the page of the flag.
          </Notice>
          <Failure error={saving.error} />
        </>
      )}
      <Field
        label="Message"
        value={message}
        onChange={(event) => onMessage(event.target.value)}
        placeholder="Why is this change needed?"
        required
        autoFocus
        spellCheck
        maxLength={700}
        readOnly={!saving.isIdle}
      />
      <footer className="row">
        {ids.length === 0 && !isUnknown && !saving.isPending && <Button onClick={onBack}>Back</Button>}
        {saving.error ? (
          <Button autoFocus onClick={closeDialog}>
            Done
          </Button>
        ) : (
          <Button type="submit" tone="primary" aria-busy={saving.isPending}>
            Schedule {counted(steps.length, 'step')}
          </Button>
        )}
      </footer>
    </form>
  );
}

export function ScheduleDialog({ place, document }: { place: ConfigPlace; document: string }): ReactElement {
  const [schedule, setSchedule] = useState(() => firstSchedule(document));
  const [message, setMessage] = useState('');
  const planning = useAction({ mutationFn: () => planSchedule(place, schedule) });
  const fault = scheduleFault(schedule, Date.now());
  const change = (next: Partial<Schedule>): void => {
    planning.reset();
    setSchedule({ ...schedule, ...next });
  };
  return (
    <Dialog title={`Schedule steps for ${place.key} in ${place.environment}`} kind="wide">
      {planning.data ? (
        <Confirmation
          place={place}
          plan={planning.data}
          message={message}
          onMessage={setMessage}
          onBack={planning.reset}
        />
      ) : (
        <form
          className="stack"
          onSubmit={(event) => {
            event.preventDefault();
            if (!fault) planning.mutate();
          }}
        >
          <Fields document={document} schedule={schedule} onChange={change} />
          {planning.error && <Failure error={planning.error} />}
          <footer className="row">
            <span className="muted" role="status">
              {fault}
            </span>
            <Button onClick={closeDialog}>Cancel</Button>
            <Button type="submit" tone="primary" refusal={fault} aria-busy={planning.isPending}>
              Review
            </Button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
