// The form of a plan. An input changes only its own field, so whatever is not edited stays exactly as it is.
import { useState, type ReactElement } from 'react';
import { Button, Checkbox, Field, Select, TextArea } from '../ui/controls';
import { counted, listed } from '../ui/format';
import { MEASURES } from './measure';
import {
  DURATION,
  FAILURES,
  INTERVAL_SECONDS,
  LABELS,
  TIMEOUT_SECONDS,
  UNAVAILABLE_PERCENT,
  duration,
  ignoredText,
  isEveryone,
  labelsOf,
  labelsText,
  secondsOf,
  type MetricCheck,
  type Plan,
  type Stage,
} from './plan';
import './plan.css';

const STAGES_MAX = 10;
const CHECKS_MAX = 5;
const UNTESTED_HINTS = {
  wait: 'If no changed key has a reader, the rollout waits for one, and aborts if none comes.',
  allow: 'Such keys pass after the bake times and metric checks.',
  refuse: 'One such key aborts the rollout.',
};

interface Props<T> {
  value: T;
  onChange: (next: T) => void;
}

const numberOf = (text: string): number | undefined => (text === '' ? undefined : Number(text));

function Duration({ label, hint, value, onChange }: Props<number> & { label: string; hint?: string }): ReactElement {
  return (
    <Field
      label={label}
      hint={hint}
      required
      pattern={DURATION}
      title="Such as 30s, 5m or 1h 30m"
      defaultValue={duration(value)}
      onChange={({ target }) => onChange(secondsOf(target.value))}
    />
  );
}

function StageFields({ value, onChange }: Props<Stage>): ReactElement {
  return (
    <>
      <Field
        label="Percent"
        type="number"
        required
        min={1}
        max={100}
        defaultValue={value.percent ?? 100}
        onChange={({ target }) => onChange({ ...value, percent: numberOf(target.value) })}
      />
      <Field
        label="Of the labels"
        placeholder="Any"
        pattern={value.selector && Object.values(value.selector).some((one) => one.includes(',')) ? undefined : LABELS}
        title="Such as zone=a, tier=web"
        defaultValue={labelsText(value.selector)}
        onChange={({ target }) => onChange({ ...value, selector: labelsOf(target.value) })}
      />
      <Field
        label="Environments"
        placeholder="All"
        title="Such as dev, staging"
        defaultValue={value.environments?.join(', ')}
        onChange={({ target }) => onChange({ ...value, environments: listed(target.value) })}
      />
      <Duration
        label="Bake"
        value={value.bake_seconds}
        onChange={(bake_seconds) => onChange({ ...value, bake_seconds })}
      />
      <Checkbox
        label="Manual"
        checked={!!value.manual}
        onChange={({ target }) => onChange({ ...value, manual: target.checked })}
      />
    </>
  );
}

function CheckFields({ value, onChange }: Props<MetricCheck>): ReactElement {
  const text = (label: string, name: 'name' | 'server' | 'query', placeholder: string): ReactElement => (
    <Field
      label={label}
      required
      placeholder={placeholder}
      defaultValue={value[name].replace(/[\r\n]+/g, ' ')}
      onChange={({ target }) => onChange({ ...value, [name]: target.value })}
    />
  );
  const bound = (label: string, name: 'min' | 'max'): ReactElement => (
    <Field
      label={label}
      type="number"
      step="any"
      defaultValue={value[name] ?? ''}
      onChange={({ target }) => onChange({ ...value, [name]: numberOf(target.value) })}
    />
  );
  return (
    <>
      {text('Name', 'name', 'errors')}
      {text('Prometheus server', 'server', 'Its name in the settings')}
      {text('Query', 'query', 'max(error_ratio{instance=~"${instances}"})')}
      {bound('At least', 'min')}
      {bound('At most', 'max')}
      <Duration
        label="Every"
        value={value.interval_seconds ?? INTERVAL_SECONDS}
        onChange={(interval_seconds) => onChange({ ...value, interval_seconds })}
      />
    </>
  );
}

/** The rules that hold for all stages, and after them. */
function CareFields({ value, onChange }: Props<Plan>): ReactElement {
  return (
    <div className="filters explained">
      <Field
        label="Percent at a time"
        hint="The share of a service that may be switching to the change at the same moment."
        type="number"
        required
        min={1}
        max={100}
        defaultValue={value.max_unavailable_percent ?? UNAVAILABLE_PERCENT}
        onChange={({ target }) => onChange({ ...value, max_unavailable_percent: numberOf(target.value) })}
      />
      <Duration
        label="Guard afterwards"
        hint="How long Guardian keeps watching once everyone has the change. A failure in that time undoes it. 0s means no guard."
        value={value.guard_seconds ?? 0}
        onChange={(guard_seconds) => onChange({ ...value, guard_seconds })}
      />
      <Select
        label="Untested keys"
        hint={`A key is untested if no instance reads it. ${UNTESTED_HINTS[value.untested ?? 'wait']}`}
        options={[
          ['', 'Wait for a reader'],
          ['allow', 'Allow'],
          ['refuse', 'Refuse'],
        ]}
        value={value.untested ?? ''}
        onChange={({ target }) => onChange({ ...value, untested: (target.value || undefined) as Plan['untested'] })}
      />
    </div>
  );
}

/** An empty list is sent as such, because a policy keeps its list if the field is missing. */
function IgnoreFields({ value, onChange }: Props<string[]>): ReactElement {
  return (
    <fieldset>
      <legend>Ignore a measure whose change is intended</legend>
      <div className="filters">
        {[...new Set([...Object.keys(MEASURES), ...value])].map((name) => (
          <Checkbox
            key={name}
            label={name}
            checked={value.includes(name)}
            onChange={({ target }) => onChange(target.checked ? [...value, name] : value.filter((one) => one !== name))}
          />
        ))}
      </div>
    </fieldset>
  );
}

/** As for the measures, an empty list is sent as such. A name may contain commas, and begin or end with a space. */
function IgnoredRoutes({ value, onChange }: Props<string[]>): ReactElement {
  return (
    <TextArea
      label="Ignored routes"
      hint="Routes that may fail or refuse their callers, one on each line, such as GET /old."
      rows={2}
      defaultValue={value.join('\n')}
      onChange={({ target }) => onChange(target.value.split('\n').filter((line) => line.trim()))}
    />
  );
}

/** `cohorts` are the numbers of instances that the stages would have now. */
export function PlanFields({ value: plan, onChange, cohorts }: Props<Plan> & { cohorts?: number[] }): ReactElement {
  const { stages, checks = [] } = plan;
  // The inputs keep their own text, so rows that move are made anew.
  const [moves, setMoves] = useState(0);
  const move = (next: Partial<Plan>): void => {
    setMoves(moves + 1);
    onChange({ ...plan, ...next });
  };
  const addStage = (): void => {
    const last = stages.at(-1);
    const at = stages.length - Number(!!last && isEveryone(last));
    const percent = Math.min(99, 2 * (stages[at - 1]?.percent ?? 5));
    move({ stages: stages.toSpliced(at, 0, { percent, bake_seconds: last?.bake_seconds ?? 300 }) });
  };
  return (
    <div className="plan">
      {stages.map((stage, at) => (
        <div key={`${moves} ${at}`} className="plan-stage" role="group" aria-label={`Stage ${at + 1}`}>
          <StageFields value={stage} onChange={(next) => onChange({ ...plan, stages: stages.with(at, next) })} />
          {cohorts && <small>{cohorts[at] !== undefined && counted(cohorts[at], 'instance')}</small>}
          <Button
            tone="quiet"
            icon="close"
            aria-label={`Remove stage ${at + 1}`}
            refusal={stages.length === 1 && 'A plan needs a stage.'}
            onClick={() => move({ stages: stages.toSpliced(at, 1) })}
          />
        </div>
      ))}
      <div className="row">
        <Button icon="plus" refusal={stages.length >= STAGES_MAX && 'A plan has at most 10 stages.'} onClick={addStage}>
          Add a stage
        </Button>
        <small>
          A stage ends once its instances have run the change for its bake time. A manual one also waits for you.
          Everyone comes last.
        </small>
      </div>
      <CareFields value={plan} onChange={onChange} />
      <details onInvalidCapture={({ currentTarget }) => (currentTarget.open = true)}>
        <summary>
          When to abort{checks.length > 0 && `, with ${counted(checks.length, 'metric check')}`}
          {ignoredText(plan) && `, ignoring ${ignoredText(plan)}`}
        </summary>
        <div className="plan">
          <div className="filters explained">
            <Field
              label="Failed instances"
              hint="The rollout aborts when this many have failed."
              type="number"
              required
              min={1}
              max={10_000}
              defaultValue={plan.abort_after_failures ?? FAILURES}
              onChange={({ target }) => onChange({ ...plan, abort_after_failures: numberOf(target.value) })}
            />
            <Duration
              label="Longest wait of a stage"
              hint="It aborts after this time without progress."
              value={plan.timeout_seconds ?? TIMEOUT_SECONDS}
              onChange={(timeout_seconds) => onChange({ ...plan, timeout_seconds })}
            />
            <Field
              label="Fewest events of a stage"
              hint="A stage waits until its instances have counted this many, such as requests."
              type="number"
              required
              min={0}
              max={1_000_000_000}
              defaultValue={plan.min_events ?? 0}
              onChange={({ target }) => onChange({ ...plan, min_events: numberOf(target.value) })}
            />
          </div>
          <div className="filters">
            <Checkbox
              label="Judge the error rates and measures that instances report"
              checked={plan.signals !== false}
              onChange={({ target }) => onChange({ ...plan, signals: target.checked })}
            />
            <Checkbox
              label="Only enrolled instances take part"
              checked={!!plan.enrolled_only}
              onChange={({ target }) => onChange({ ...plan, enrolled_only: target.checked })}
            />
          </div>
          <IgnoreFields value={plan.ignore ?? []} onChange={(ignore) => onChange({ ...plan, ignore })} />
          <IgnoredRoutes
            value={plan.ignore_routes ?? []}
            onChange={(ignore_routes) => onChange({ ...plan, ignore_routes })}
          />
          {checks.map((check, at) => (
            <div key={`${moves} ${at}`} className="panel plan-check" role="group" aria-label={`Metric check ${at + 1}`}>
              <CheckFields value={check} onChange={(next) => onChange({ ...plan, checks: checks.with(at, next) })} />
              <Button aria-label={`Remove check ${at + 1}`} onClick={() => move({ checks: checks.toSpliced(at, 1) })}>
                Remove
              </Button>
            </div>
          ))}
          <div className="row">
            <Button
              icon="plus"
              refusal={checks.length >= CHECKS_MAX && 'A plan has at most 5 checks.'}
              onClick={() => onChange({ ...plan, checks: [...checks, { name: '', server: '', query: '' }] })}
            >
              Add a metric check
            </Button>
            <small>Three failures in a row abort the rollout.</small>
          </div>
        </div>
      </details>
    </div>
  );
}
