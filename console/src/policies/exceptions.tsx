// The exceptions of a policy: their form, and their rules in words.
import { useState, type ReactElement, type ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { FIRST_PLAN, cohortText, planLines } from '../rollout/plan';
import { PlanFields } from '../rollout/PlanFields';
import { Button, Field, Select } from '../ui/controls';
import { counted, listed } from '../ui/format';
import { Notice } from '../ui/states';
import { shadowOf, type Shadow } from './reach';

export type Exception = Schemas['PolicyException'];

const EXCEPTIONS_MAX = 20;

/** The configs that an exception matches, such as "banner, search.* with the schema flags". */
export function matchText({ keys = [], prefixes = [], schema }: Exception): string {
  const names = [...keys, ...prefixes.map((prefix) => `${prefix}*`)].join(', ');
  return schema ? `${names || 'configs'} with the schema ${schema}` : names;
}

export function demandText({ approvals, min_plan, rollout }: Exception): string {
  const approved = typeof approvals === 'number' ? counted(approvals, 'approval') : "the policy's approvals";
  const plan = min_plan?.stages.map(cohortText).join(' → ') ?? "the policy's plan";
  return `${approved}, ${rollout === false ? 'no rollout' : plan}`;
}

/** Every rule of the exceptions, one per line. They are numbered, because their order counts. */
export function exceptionLines(exceptions: Exception[]): string[] {
  return exceptions.flatMap((exception, at) => [
    `exception ${at + 1}: ${matchText(exception)}: ${demandText(exception)}`,
    ...(exception.min_plan ? planLines(exception.min_plan).map((line) => `exception ${at + 1} rollout ${line}`) : []),
  ]);
}

/** An input changes only its own field. */
function RuleFields({ value, onChange }: { value: Exception; onChange: (next: Exception) => void }): ReactElement {
  const [first] = useState(value);
  const change = (next: Exception): void => onChange({ ...value, ...next });
  // Without this field, the server would take it from a stored exception for the same configs.
  const rollout = value.rollout ?? true;
  return (
    <>
      <input type="hidden" name="exceptions" value={JSON.stringify({ ...value, rollout })} />
      <Field
        label="Keys"
        defaultValue={first.keys?.join(', ')}
        onChange={({ target }) => change({ keys: listed(target.value) })}
      />
      <Field
        label="Prefixes"
        defaultValue={first.prefixes?.join(', ')}
        onChange={({ target }) => change({ prefixes: listed(target.value) })}
      />
      <Field
        label="Only with the schema"
        placeholder="Any"
        defaultValue={first.schema ?? ''}
        onChange={({ target }) => change({ schema: target.value.trim() || undefined })}
      />
      <Field
        label="Approvals instead"
        type="number"
        min={0}
        max={10}
        placeholder="As the policy"
        defaultValue={first.approvals ?? ''}
        onChange={({ target }) => change({ approvals: target.value ? Number(target.value) : undefined })}
      />
      <Select
        label="Rollout instead"
        options={[
          ['policy', 'As the policy'],
          ['own', 'Another plan'],
          ['none', 'No rollout'],
        ]}
        value={value.min_plan ? 'own' : rollout ? 'policy' : 'none'}
        onChange={({ target }) =>
          change({
            rollout: target.value !== 'none',
            min_plan: target.value === 'own' ? (first.min_plan ?? FIRST_PLAN) : undefined,
          })
        }
      />
      {value.min_plan && <PlanFields value={value.min_plan} onChange={(min_plan) => change({ min_plan })} />}
    </>
  );
}

function Unreachable({ shadow, onMove }: { shadow?: Shadow; onMove: (to: number) => void }): ReactNode {
  if (!shadow) return null;
  const { by, names } = shadow;
  return (
    <Notice tone="warn">
      <div className="row">
        This exception never applies{names && ` to ${names.join(', ')}`}, because an earlier one matches first.
        <Button onClick={() => onMove(by)}>{by === 0 ? 'Put it first' : `Put it before exception ${by + 1}`}</Button>
      </div>
    </Notice>
  );
}

/** Gives its form one value `exceptions` for each exception, as JSON. */
export function ExceptionFields({ exceptions }: { exceptions: Exception[] }): ReactElement {
  const [rows, setRows] = useState(exceptions.map((value, id) => ({ id, value })));
  const add = (): void => setRows([...rows, { id: Math.max(0, ...rows.map(({ id }) => id)) + 1, value: {} }]);
  const move = (from: number, to: number): void =>
    setRows(rows.toSpliced(from, 1).toSpliced(to, 0, ...rows.slice(from, from + 1)));
  const values = rows.map(({ value }) => value);
  return (
    <fieldset className="rules">
      <legend>Exceptions</legend>
      {rows.map((row, at) => (
        <div key={row.id} className="panel" role="group" aria-label={`Exception ${at + 1}`}>
          <RuleFields value={row.value} onChange={(value) => setRows(rows.with(at, { ...row, value }))} />
          <Unreachable shadow={shadowOf(row.value, values.slice(0, at))} onMove={(to) => move(at, to)} />
          <div className="row">
            <Button aria-label={`Remove exception ${at + 1}`} onClick={() => setRows(rows.toSpliced(at, 1))}>
              Remove
            </Button>
            {at > 0 && (
              <Button aria-label={`Move up exception ${at + 1}`} onClick={() => move(at, at - 1)}>
                Move up
              </Button>
            )}
          </div>
        </div>
      ))}
      <div className="row">
        <Button
          icon="plus"
          refusal={rows.length >= EXCEPTIONS_MAX && 'A policy has at most 20 exceptions.'}
          onClick={add}
        >
          Add an exception
        </Button>
        <small>The first match of a key counts. Freezes still hold.</small>
      </div>
    </fieldset>
  );
}
