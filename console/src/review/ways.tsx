// The ways in which a reviewed change can be made: now, as a change request with or without a window, or in an emergency.
import { useState, type ReactElement, type ReactNode } from 'react';
import { useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { CHANGE } from '../changes/change';
import { FIRST_PLAN, type Plan } from '../rollout/plan';
import { useProjectName } from '../shell/links';
import { At, Field } from '../ui/controls';
import { counted, localTime, utcTime } from '../ui/format';
import { Notice } from '../ui/states';
import { mustPropose, type Bypass, type Verdict } from './dryRun';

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
  isStaged?: boolean;
  /** The plan, once the user has edited it. */
  plan?: Plan;
}

export interface Way {
  offered: Choice['name'][];
  choice: Choice;
  choose: (next: Partial<Choice>) => void;
  /** The parameters that the change gets. */
  query: object;
  /** Whether the change can have a plan. */
  isPlannable: boolean;
  plan?: Plan;
  /** The environments whose policies demand a plan. */
  demanding: string[];
  /** The parameters for the plan and the waivers. */
  terms: object;
  /** The text of the button, unless the change is made now. */
  submit?: string;
}

export function useWay(verdict: Verdict | undefined, bypass: Bypass, replaces?: number): Way {
  const [chosen, setChosen] = useState<Choice>({ name: 'now', from: '', until: '', reason: '' });
  const impact = verdict?.result.impact;
  // The first thing that changes decides what is offered. The server checks the others.
  const first = verdict?.result.effects?.find(({ kind }) => kind !== 'schema');
  const [, environment, ...key] = first?.name.split('/') ?? [];
  const project = useProjectName();
  const replaced = useRead(
    project && replaces ? request('get', CHANGE, { path: { project, change: replaces } }) : undefined,
  );
  const refusals = useRefusals({ project, environment, key: key.join('/') });
  const isGated = verdict !== undefined && mustPropose(verdict);
  const offered: Choice['name'][] = isGated || replaces ? [] : ['now'];
  if (offered.length === 0 || (impact && !refusals('change:request:propose'))) offered.push('propose', 'schedule');
  if (isGated && !verdict.isProposal && !refusals('change:emergency:write')) offered.push('emergency');
  if (bypass.isEmergency) offered.splice(0, offered.length, 'emergency');
  const choice = { ...chosen, name: offered.includes(chosen.name) ? chosen.name : (offered[0] ?? 'now') };
  const demands = impact?.policies.filter(({ min_plan }) => min_plan) ?? [];
  const isPlannable =
    !!impact?.readers && !replaced.isLoading && offered.includes('propose') && choice.name !== 'emergency';
  // An edit of a request starts with its plan.
  const kept = replaced.data?.body.plan;
  const isStaged = isPlannable && choice.name !== 'now' && ((choice.isStaged ?? !!kept) || demands.length > 0);
  // Without a plan of its own, a request gets that of the policy.
  const own = isStaged ? (choice.plan ?? kept ?? (demands.length > 0 ? undefined : FIRST_PLAN)) : undefined;
  const plan = isStaged ? (own ?? demands[0]?.min_plan ?? undefined) : undefined;
  const terms = { plan: own && JSON.stringify(own), waive: bypass.waive.join(',') };
  const query = {
    now: {},
    propose: { propose: true, replaces, ...terms },
    schedule: { propose: true, replaces, ...terms, not_before: utcTime(choice.from), not_after: utcTime(choice.until) },
    emergency: { emergency: choice.reason.trim() },
  }[choice.name];
  const choose = (next: Partial<Choice>): void => setChosen({ ...choice, ...next });
  const demanding = demands.map(({ environment }) => environment);
  return { offered, choice, choose, query, isPlannable, plan, demanding, terms, submit: WAYS[choice.name].submit };
}

/** What keeps the caller from making the change now. */
export function Demands({ verdict, bypass: { waive } }: { verdict: Verdict; bypass: Bypass }): ReactNode {
  if (!mustPropose(verdict)) return null;
  return (
    <Notice tone="warn">
      {waive.length > 0 ? (
        <p>
          The request waives the contract of <strong>{waive.join(', ')}</strong>, which cannot read the new document.
        </p>
      ) : (
        verdict.isProposal && <p>You may only propose this change. Another user has to approve it.</p>
      )}
      {verdict.result.impact?.policies.map(({ environment, approvals_required, freeze, min_plan }) => (
        <div key={environment}>
          {approvals_required > 0 && (
            <p>
              <strong>{environment}</strong> is protected: a change needs {counted(approvals_required, 'approval')}.
            </p>
          )}
          {min_plan && (
            <p>
              <strong>{environment}</strong> takes changes to documents only as rollouts.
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
  if (offered.length < 2 && choice.name !== 'emergency') return null;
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
            hint="The change skips approvals, freezes, plans and contracts, and aborts a rollout of its keys. It opens an alert that another user must acknowledge."
            value={choice.reason}
            onChange={(event) => choose({ reason: event.target.value })}
          />
        </div>
      )}
    </fieldset>
  );
}
