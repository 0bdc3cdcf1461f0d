// The readers in a review: whom a change reaches, its plan, and the ways past a contract or a rollout.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { useRefusals } from '../api/queries';
import { withQuery, type ApiRequest, type Schemas } from '../api/request';
import { ApiError, hasCode } from '../api/transport';
import { Detection } from '../rollout/Detection';
import { cohortsOf } from '../rollout/order';
import { OrderNotice } from '../rollout/OrderNotice';
import { PlanFields } from '../rollout/PlanFields';
import { Untested, otherReaders } from '../rollout/Untested';
import { useProjectName } from '../shell/links';
import { Badge, Button, Checkbox } from '../ui/controls';
import { counted } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Failure, Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { withStages } from './choice';
import { dryRun, type Bypass } from './dryRun';
import type { Way } from './ways';

export function Readers({ readers }: { readers?: Schemas['Readers'] | null }): ReactNode {
  const { instances = 0, contracts = [], without_secret_permission: denied = [] } = readers ?? {};
  const others = otherReaders(readers);
  if (instances + contracts.length === 0 && !others) return null;
  return (
    <div className="row" role="group" aria-label="Readers">
      <Icon name="fleet" />
      <span>
        Sent to <strong>{counted(instances, 'live instance')}</strong>.
      </span>
      {contracts.map(({ consumer, environment, key, result }, at) => (
        <span key={at} title={`${key} in ${environment}`}>
          <Badge tone={result === 'satisfied' ? 'good' : 'warn'}>
            <Icon name={result === 'satisfied' ? 'check' : 'alert'} />
            {consumer} {result === 'satisfied' ? 'can read it' : 'cannot read it'}
          </Badge>
        </span>
      ))}
      {others && <small>The environment also has {others}. Guardian does not know which keys they read.</small>}
      {denied.length > 0 && (
        <Notice tone="warn">
          These instances lack the right to read secrets (<code>config:secret:read</code>), and will not get the config:{' '}
          {denied.join(', ')}.
        </Notice>
      )}
    </div>
  );
}

/** The plan of a proposal. A second dry run judges it, and counts the instances of its stages. */
export function Planning({ way, call, isLocked }: { way: Way; call: ApiRequest; isLocked: boolean }): ReactElement {
  const { plan, demanding, choice, choose, terms } = way;
  const settled = useDebounced(JSON.stringify(terms), 400);
  const dryRunQuery = useQuery({
    queryKey: ['dry run', call, settled],
    queryFn: () => dryRun(withQuery(call, JSON.parse(settled)), true),
    enabled: plan !== undefined && settled === JSON.stringify(terms),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  const readers = dryRunQuery.data?.result.impact?.readers;
  const fields = (
    <fieldset className="panel planning" disabled={isLocked}>
      <legend className="unseen">Rollout</legend>
      <Checkbox
        label={
          <span>
            <strong>Roll out in stages</strong>{' '}
            <small>
              {demanding.length > 0
                ? `The policy of ${demanding.join(' and ')} demands at least this care. Guardian adds any of its stages that you leave out.`
                : 'A bad change stops in its first cohort, and undoes itself.'}
            </small>
          </span>
        }
        checked={plan !== undefined}
        disabled={demanding.length > 0 || !!way.fixed.plan}
        onChange={({ target }) => choose({ isStaged: target.checked, name: withStages(choice.name, target.checked) })}
      />
      {plan && (
        <>
          <PlanFields
            value={plan}
            cohorts={cohortsOf(plan, readers?.stages)}
            onChange={(next) => choose({ plan: next })}
          />
          <Detection readers={readers} />
          <Untested plan={plan} impact={dryRunQuery.data?.result.impact} />
          {dryRunQuery.error && <Failure error={dryRunQuery.error} />}
        </>
      )}
    </fieldset>
  );
  return (
    <>
      {plan && <OrderNotice impact={dryRunQuery.data?.result.impact} plan={plan} />}
      {way.isAutomatic ? (
        <details onInvalidCapture={({ currentTarget }) => (currentTarget.open = true)}>
          <summary>The plan, and what it can detect</summary>
          {fields}
        </details>
      ) : (
        fields
      )}
    </>
  );
}

/** What a user can do about a change that a contract or a rollout refuses. */
export function Bypasses({
  error,
  bypass,
  onChange,
}: {
  error: Error;
  bypass: Bypass;
  onChange: (next: Bypass) => void;
}): ReactNode {
  const { consumer, environment, key } = (error instanceof ApiError && error.problem?.body) || {};
  const refusals = useRefusals({ project: useProjectName(), environment, key: environment && key });
  if (hasCode(error, 'newer_secret')) {
    return (
      <div className="row">
        <Button onClick={() => onChange({ ...bypass, secrets: 'keep' })}>Keep the newer secrets</Button>
        <Button tone="danger" onClick={() => onChange({ ...bypass, secrets: 'restore' })}>
          Restore the earlier secrets
        </Button>
      </div>
    );
  }
  if (!hasCode(error, 'contract_violated', 'rollout_in_progress')) return null;
  return (
    <>
      <p className="muted">
        {consumer
          ? `Correct the document, or update ${consumer} first. A waiver suspends its contract, and opens an alert.`
          : 'Wait for the end of that rollout, or abort it. An emergency change aborts it too.'}
      </p>
      <div className="row">
        {consumer && !bypass.waive.includes(consumer) && (
          <Button onClick={() => onChange({ ...bypass, waive: [...bypass.waive, consumer] })}>
            Waive the contract of {consumer}
          </Button>
        )}
        {!refusals('change:emergency:write') && (
          <Button tone="danger" onClick={() => onChange({ ...bypass, waive: [], isEmergency: true })}>
            Review as an emergency change
          </Button>
        )}
      </div>
    </>
  );
}
