// The ways in which a reviewed change can be made: now, as a change request with or without a window, or in an emergency.
import { useState, type ReactElement, type ReactNode } from 'react';
import { useRefusals } from '../api/queries';
import { useProjectName } from '../shell/links';
import { At, Field } from '../ui/controls';
import { counted, localTime, utcTime } from '../ui/format';
import { Notice } from '../ui/states';
import { mustPropose, type Verdict } from './dryRun';

const WAYS = {
  now: { label: 'Now', submit: undefined },
  propose: { label: 'As a change request', submit: 'Propose' },
  schedule: { label: 'At a later time', submit: 'Schedule' },
  emergency: { label: 'As an emergency change', submit: 'Make emergency change' },
};

interface Choice {
  name: keyof typeof WAYS;
  /** The window, in local time. */
  from: string;
  until: string;
  reason: string;
}

export interface Way {
  offered: Choice['name'][];
  choice: Choice;
  choose: (next: Partial<Choice>) => void;
  /** The parameters that the change gets. */
  query: object;
  /** The text of the button, unless the change is made now. */
  submit?: string;
}

export function useWay(verdict: Verdict | undefined, replaces?: number): Way {
  const [chosen, setChosen] = useState<Choice>({ name: 'now', from: '', until: '', reason: '' });
  const impact = verdict?.result.impact;
  // The first thing that changes decides what is offered. The server checks the others.
  const first = verdict?.result.effects?.find(({ kind }) => kind !== 'schema');
  const [, environment, ...key] = first?.name.split('/') ?? [];
  const refusals = useRefusals({ project: useProjectName(), environment, key: key.join('/') });
  const isGated = verdict !== undefined && mustPropose(verdict);
  const offered: Choice['name'][] = isGated || replaces ? [] : ['now'];
  if (offered.length === 0 || (impact && !refusals('change:request:propose'))) offered.push('propose', 'schedule');
  if (isGated && !verdict.isProposal && !refusals('change:emergency:write')) offered.push('emergency');
  const choice = { ...chosen, name: offered.includes(chosen.name) ? chosen.name : (offered[0] ?? 'now') };
  const query = {
    now: {},
    propose: { propose: true, replaces },
    schedule: { propose: true, replaces, not_before: utcTime(choice.from), not_after: utcTime(choice.until) },
    emergency: { emergency: choice.reason.trim() },
  }[choice.name];
  const choose = (next: Partial<Choice>): void => setChosen({ ...choice, ...next });
  return { offered, choice, choose, query, submit: WAYS[choice.name].submit };
}

/** What keeps the caller from making the change now. */
export function Demands({ verdict }: { verdict: Verdict }): ReactNode {
  if (!mustPropose(verdict)) return null;
  return (
    <Notice tone="warn">
      {verdict.isProposal && <p>You may only propose this change. Another user has to approve it.</p>}
      {verdict.result.impact?.policies.map(({ environment, approvals_required, freeze }) => (
        <div key={environment}>
          {approvals_required > 0 && (
            <p>
              <strong>{environment}</strong> is protected: a change needs {counted(approvals_required, 'approval')}.
            </p>
          )}
          {freeze && (
            <p>
              <strong>{environment}</strong> is frozen until <At time={freeze.until} />: {freeze.reason}
            </p>
          )}
        </div>
      ))}
    </Notice>
  );
}

export function WayFields({ way, isLocked }: { way: Way; isLocked: boolean }): ReactElement | null {
  const { offered, choice, choose } = way;
  if (offered.length < 2) return null;
  return (
    <fieldset className="ways" disabled={isLocked}>
      <legend className="unseen">How to make the change</legend>
      <div className="row">
        {offered.map((name) => (
          <label key={name} className="choice">
            <input type="radio" name="way" checked={name === choice.name} onChange={() => choose({ name })} />
            {WAYS[name].label}
          </label>
        ))}
      </div>
      {choice.name === 'schedule' && (
        <div className="filters">
          <Field
            label="Not before"
            type="datetime-local"
            required
            hint="Applied then, or once it is approved. Your time zone."
            value={choice.from}
            onChange={(event) => choose({ from: event.target.value })}
          />
          <Field
            label="Not after"
            type="datetime-local"
            min={choice.from || localTime(new Date().toISOString())}
            hint="It expires then. Empty for 7 days after the start."
            value={choice.until}
            onChange={(event) => choose({ until: event.target.value })}
          />
        </div>
      )}
      {choice.name === 'emergency' && (
        <div className="filters">
          <Field
            label="Reason for the emergency"
            required
            pattern=".*\S.*"
            maxLength={1000}
            spellCheck
            hint="The change skips approvals and freezes. It opens an alert that another user must acknowledge."
            value={choice.reason}
            onChange={(event) => choose({ reason: event.target.value })}
          />
        </div>
      )}
    </fieldset>
  );
}
