// The ways in which a reviewed change can be made: now, as a change request, or in an emergency.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { useEnvironmentList, useOpenRequests, useRefusals } from '../api/queries';
import { StateBadge, titleOf, type ChangeRequest } from '../changes/change';
import { FIRST_PLAN, type Plan } from '../rollout/plan';
import { otherReaders } from '../rollout/Untested';
import { changeHref, useProjectName } from '../shell/links';
import { At, Checkbox, Field } from '../ui/controls';
import { counted, localTime } from '../ui/format';
import { Notice } from '../ui/states';
import { IN_TURN, forSeconds, heldWay, offeredWays, type Choice, type WayName } from './choice';
import { mustPropose, startsByItself, waitsAsRequest, writesOnlyConfigs, type Bypass, type Verdict } from './dryRun';
import { DurationField, TemporaryBox } from './Duration';
import { requestsAhead } from './queue';
import { abortsRollout } from './stops';
import { exactTime, type Terms } from './terms';

const WAYS = {
  now: { label: 'Now', submit: undefined },
  start: { label: 'Start the rollout now', submit: 'Start rollout' },
  propose: { label: 'As a change request', submit: 'Propose' },
  schedule: { label: 'At a later time', submit: 'Schedule' },
  emergency: { label: 'As an emergency change', submit: 'Make emergency change' },
};

export interface Way {
  offered: WayName[];
  choice: Choice;
  choose: (next: Partial<Choice>) => void;
  /** The parameters that the change gets. */
  query: object;
  replaces?: number;
  /** The terms of the replaced request that the change cannot give up. */
  fixed: Terms;
  /** The label of the box that lets a request start by itself, if it is offered. */
  selfStart?: string;
  isScheduled: boolean;
  mayBeTemporary: boolean;
  /** The requests that are rolling out or queued for its configs. */
  ahead: ChangeRequest[];
  /** Whether the change can have a plan. */
  isPlannable: boolean;
  plan?: Plan;
  /** The environments whose policies demand a plan. */
  demanding: string[];
  /** The parameters for the plan and the waivers. */
  terms: object;
  /** The text of the button, unless the change is made or started now. */
  submit?: string;
  /** Whether an automatic policy lets the change start without a further choice. */
  isAutomatic: boolean;
  /** Whether the user wants stages, which no policy demands. */
  isStagedByChoice: boolean;
  /** What an emergency change gives up of that which was chosen or demanded. */
  skipped: string[];
  /** Whether the change only creates what nobody reads, and the user has chosen nothing. */
  isPlain: boolean;
}

interface Entries {
  chosen: Choice;
  onChoice: (next: Choice) => void;
  bypass: Bypass;
  replaces?: number;
  /** The terms of the request from which the change is derived. */
  kept: Terms;
}

function isUnreadCreation({ result: { effects = [], impact } }: Verdict): boolean {
  const isRead = !!impact?.readers?.instances || !!otherReaders(impact?.readers);
  return !isRead && effects.every(({ action }) => action === 'create');
}

export function useWay(verdict: Verdict | undefined, entries: Entries): Way {
  const { chosen, onChoice, bypass, replaces, kept } = entries;
  const impact = verdict?.result.impact;
  // The first thing that changes decides what is offered. The server checks the others.
  const first = verdict?.result.effects?.find(({ kind }) => kind !== 'schema');
  const [, environment, ...key] = first?.name.split('/') ?? [];
  const project = useProjectName();
  const refusals = useRefusals({ project, environment, key: key.join('/') });
  const open = useOpenRequests(project).data ?? [];
  const environments = useEnvironmentList(project).data ?? [];
  const others = abortsRollout(impact) ? [] : open.filter(({ id }) => id !== replaces);
  const ahead = requestsAhead(others, verdict?.result.effects ?? [], environments);
  const fixed = replaces ? kept : {};
  const isGated = verdict !== undefined && mustPropose(verdict);
  // The edit of a request stays a request, because its author has chosen that.
  const isAutomatic = verdict !== undefined && startsByItself(verdict) && !replaces;
  const demands = impact?.policies.filter(({ min_plan }) => min_plan) ?? [];
  const wantsStages = !!impact?.readers && ((chosen.isStaged ?? !!kept.plan) || demands.length > 0);
  const situation = {
    needsRequest: isGated || !!replaces,
    mayPropose: !!impact && !refusals('change:request:propose'),
    isReady: !verdict?.isProposal && impact?.approvals_needed === 0 && !impact.policies.some(({ freeze }) => freeze),
    mayUseEmergency: (isGated || ahead.length > 0) && !verdict?.isProposal && !refusals('change:emergency:write'),
    isStaged: wantsStages,
    keepsTime: !!fixed.not_before,
  };
  const offered: WayName[] = bypass.isEmergency ? ['emergency'] : offeredWays(situation, chosen.name);
  const name = bypass.isEmergency ? 'emergency' : heldWay(offered, chosen.name, isAutomatic);
  const choice: Choice = { ...chosen, name };
  const isPlannable = !!impact?.readers && offered.includes('schedule') && choice.name !== 'emergency';
  const isStaged = isPlannable && wantsStages;
  // Without a plan of its own, a request gets that of the policy.
  const own = isStaged ? (choice.plan ?? kept.plan ?? (demands.length > 0 ? undefined : FIRST_PLAN)) : undefined;
  const plan = isStaged ? (own ?? demands[0]?.min_plan ?? undefined) : undefined;
  const terms = { plan: own && JSON.stringify(own), waive: bypass.waive.join(',') };
  const times = {
    not_before: exactTime(choice.from, kept.not_before),
    not_after: exactTime(choice.until, kept.not_after),
  };
  const proposal = { propose: true, replaces, ...terms, not_after: kept.not_after };
  const awaitsApproval = name === 'propose' && (!!verdict?.isProposal || !!impact?.approvals_needed);
  const wasQueued = name === 'propose' && fixed.starts_by_itself;
  const selfStart = awaitsApproval ? 'Apply when approved' : wasQueued ? 'Apply when ready' : undefined;
  const mayBeTemporary = !!verdict && writesOnlyConfigs(verdict.result);
  const route = {
    now: IN_TURN,
    start: isAutomatic && !own ? { ...IN_TURN, not_after: kept.not_after } : { ...proposal, apply: 'if_ready' },
    propose: { ...proposal, apply: selfStart && choice.startsByItself ? 'when_ready' : undefined },
    schedule: { ...proposal, ...times },
    emergency: { emergency: choice.reason.trim() },
  }[choice.name];
  return {
    offered,
    choice,
    choose: (next) => onChoice({ ...choice, ...next }),
    query: { ...route, for_seconds: mayBeTemporary ? forSeconds(choice.duration) : undefined },
    replaces,
    fixed,
    selfStart,
    isScheduled: name === 'schedule',
    mayBeTemporary,
    ahead,
    isPlannable,
    plan,
    demanding: demands.map(({ environment }) => environment),
    terms,
    submit: isAutomatic && name === 'start' ? undefined : WAYS[name].submit,
    isAutomatic,
    isStagedByChoice: isStaged && demands.length === 0,
    skipped: [...(wantsStages ? ['the stages'] : []), ...(chosen.from ? ['the time that you chose'] : [])],
    isPlain: !!verdict && choice.name === 'now' && ahead.length === 0 && isUnreadCreation(verdict),
  };
}

/** What keeps the caller from making the change now. */
export function Demands({ verdict, bypass: { waive } }: { verdict: Verdict; bypass: Bypass }): ReactNode {
  if (!waitsAsRequest(verdict)) return null;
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

/** What the change would wait for. */
export function Ahead({ way: { ahead, choice, isScheduled } }: { way: Way }): ReactNode {
  if (ahead.length === 0 || isScheduled || choice.name === 'emergency') return null;
  return (
    <Notice tone="warn">
      <strong>This change waits for its turn</strong>
      {ahead.map((change) => (
        <p key={change.id}>
          It comes after{' '}
          <Link href={changeHref(change.project, change.id)}>
            #{change.id} {titleOf(change)}
          </Link>{' '}
          <StateBadge change={change} />
        </p>
      ))}
    </Notice>
  );
}

export function WayFields({ way, isLocked }: { way: Way; isLocked: boolean }): ReactElement | null {
  const { offered, choice, choose } = way;
  const isEmergencyBarred = way.isStagedByChoice && offered.includes('emergency');
  const temporary = { value: choice.duration, onChange: (duration?: string) => choose({ duration }) };
  const now = localTime(new Date().toISOString());
  if (offered.length < 2 && choice.name === 'now' && !way.mayBeTemporary) return null;
  return (
    <fieldset className="ways" disabled={isLocked}>
      <legend className="unseen">How to make the change</legend>
      <div className="row">
        {offered.map((name) => (
          <label key={name} className="choice">
            <input
              type="radio"
              name="way"
              checked={name === choice.name}
              disabled={name === 'emergency' && isEmergencyBarred}
              onChange={() => choose({ name })}
            />
            {WAYS[name].label}
          </label>
        ))}
        {way.mayBeTemporary && <TemporaryBox {...temporary} isFixed={!!way.fixed.for_seconds} />}
      </div>
      {way.selfStart && (
        <Checkbox
          label={way.selfStart}
          checked={!!choice.startsByItself}
          onChange={({ target }) => choose({ startsByItself: target.checked })}
        />
      )}
      {way.mayBeTemporary && choice.duration !== undefined && (
        <div className="filters">
          <DurationField {...temporary} />
        </div>
      )}
      {isEmergencyBarred && <small>An emergency change has no stages. To make one, turn the stages off first.</small>}
      {choice.name === 'emergency' && way.skipped.length > 0 && (
        <Notice tone="warn">This skips {way.skipped.join(' and ')}: every instance gets the change at once.</Notice>
      )}
      {choice.name === 'schedule' && (
        <div className="filters">
          <Field
            label="Not before"
            type="datetime-local"
            required
            min={now}
            hint="Applied then, or once it is approved. Your time zone."
            value={choice.from}
            onChange={(event) => choose({ from: event.target.value })}
          />
          <Field
            label="Not after"
            type="datetime-local"
            min={choice.from || now}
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
            hint={`The change skips approvals, freezes, plans and contracts, and aborts a rollout of its keys. It opens an alert that ${way.isAutomatic ? 'you may' : 'another user must'} acknowledge.`}
            value={choice.reason}
            onChange={(event) => choose({ reason: event.target.value })}
          />
        </div>
      )}
    </fieldset>
  );
}
