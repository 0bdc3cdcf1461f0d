// What must hold before a request is applied, and who has approved it.
import type { ReactElement, ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { useProjectName } from '../shell/links';
import { At, Badge, EnvironmentBadge, When } from '../ui/controls';
import { actorName, sentence } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Failures, Violations } from '../ui/states';
import { Advancing } from './actions';
import { isProposal } from './assistant';
import { overtakingText, type ChangeRequest } from './change';
import { Confirming } from './Confirmation';

const NAMES: Record<string, string> = {
  current: 'Up to date',
  valid: 'Valid',
  approvals: 'Approved',
  freeze: 'No freeze',
  window: 'In its window',
  plan: 'Rollout as careful as the policy demands',
};
const FAILED: Record<string, string> = {
  current: 'Stale',
  valid: 'Not valid',
  approvals: 'Not approved yet',
  freeze: 'Frozen',
  window: 'Not in its window',
  confirmation: 'Not confirmed yet',
  plan: 'Rollout less careful than the policy demands',
};
/** These checks pass in time, or with a person's consent. The others need a new change. */
const WAITING = ['approvals', 'confirmation', 'freeze', 'window'];

/** Words of the server, with their times in the zone of the browser, and their commands for the shown project. */
export function Detail({ text }: { text: string }): ReactNode {
  const project = useProjectName();
  return text.split(/(\d{4}-\d\d-\d\dT[\d:.]+Z|`guardian [\w -]+`)/).map((part, at) => {
    if (at % 2 === 0) return part;
    if (part.startsWith('`')) return <code key={at}>{`${part.slice(1, -1)} -p ${project}`}</code>;
    return isNaN(Date.parse(part)) ? part : <At key={at} time={part} />;
  });
}

function Check({ name, passed, detail, problem }: Schemas['ChangeCheck']): ReactElement {
  const [kind, icon] = passed
    ? (['passed', 'check'] as const)
    : WAITING.includes(name)
      ? (['waiting', 'clock'] as const)
      : (['failed', 'close'] as const);
  return (
    <li className={kind}>
      <Icon name={icon} />
      <div>
        {(passed ? NAMES : FAILED)[name] ?? (passed ? 'Another check has passed' : 'Another check has not passed')}
        <small>
          <Detail text={sentence(detail)} />
        </small>
        {problem?.errors && <Violations errors={problem.errors} />}
        {problem?.failures && <Failures failures={problem.failures} total={problem.total} />}
      </div>
    </li>
  );
}

/** `isPartial`: whether some of the change is not in view. */
export function Checks({ change, isPartial }: { change: ChangeRequest; isPartial: boolean }): ReactElement {
  // No other check can help a stale request.
  const relevant = change.checks?.filter(({ name }) => !change.stale || name === 'current');
  const isUnconfirmed = isProposal(change);
  // Nobody can approve a proposal, so a tick at "Approved" would mislead. The panel Approvals says what it will need.
  const checks = relevant?.filter(({ name }) => !isUnconfirmed || name !== 'approvals');
  return (
    <section className="panel card" aria-label="Checks">
      {isUnconfirmed && <Confirming change={change} isPartial={isPartial} />}
      <h2>Checks</h2>
      <ul className="marks">
        {checks?.map((check) => (
          <Check
            key={check.name}
            {...check}
            detail={(check.name === 'current' && overtakingText(change)) || check.detail}
          />
        ))}
      </ul>
      {!isUnconfirmed && !change.ends && <Advancing change={change} isPartial={isPartial} />}
    </section>
  );
}

export function Approvals({ change: { impact, approvals, names, state } }: { change: ChangeRequest }): ReactElement {
  const demands = impact.policies.filter(({ approvals_required }) => approvals_required > 0);
  const none =
    state !== 'open'
      ? 'Nobody approved it.'
      : impact.approvals_needed > 0
        ? 'Nobody has approved it yet.'
        : 'It needs no approval.';
  return (
    <section className="panel card" aria-label="Approvals">
      <h2>Approvals</h2>
      {demands.map(({ environment, approvals: given, approvals_required: required, approvers }) => (
        <div key={environment}>
          <div className="row">
            <EnvironmentBadge name={environment} />
            <span className="push">
              <Badge tone={given >= required ? 'good' : 'warn'}>
                {given} of {required}
              </Badge>
            </span>
          </div>
          <small>
            From {approvers?.map((id) => actorName(`user:${id}`, names)).join(', ') ?? 'any user who may approve'}
          </small>
        </div>
      ))}
      {approvals.length === 0 ? (
        <p className="muted">{none}</p>
      ) : (
        <ul className="marks">
          {approvals.map(({ created_by, created_at }) => (
            <li key={created_by} className="passed">
              <Icon name="check" />
              <div>{actorName(created_by, names)}</div>
              <small>
                <When at={created_at} />
              </small>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
