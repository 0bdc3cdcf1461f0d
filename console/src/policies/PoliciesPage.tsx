// The environments of a project, and the policy that protects each.
import type { ReactElement, ReactNode } from 'react';
import { useEnvironments, usePolicies, useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { cohortText, duration, ignoredText } from '../rollout/plan';
import { At, Badge, Button, EnvironmentBadge, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { actorName, counted, sentence } from '../ui/format';
import { PageHead, Table } from '../ui/layout';
import { Loaded, Notice } from '../ui/states';
import { askForPolicy, protect, removePolicy } from './edit';
import { demandText, matchText } from './exceptions';
import { POLICY } from './protection';
import { SecretAge } from './SecretAge';
import { weeklyText } from './weekly';
import './policies.css';

interface Row {
  name: string;
  policy?: Schemas['Policy'];
  /** The protected environments that inherit from this one. */
  heirs: string[];
}

function rowsOf(environments: Schemas['Environment'][], policies: Schemas['Policy'][]): Row[] {
  const inherits = (heir: string, name: string): boolean => {
    const base = environments.find((one) => one.name === heir)?.base;
    return !!base && (base === name || inherits(base, name));
  };
  return environments.map(({ name }) => ({
    name,
    policy: policies.find(({ environment }) => environment === name),
    heirs: policies.map(({ environment }) => environment).filter((heir) => inherits(heir, name)),
  }));
}

function Freezes({ policy }: Row): ReactNode {
  if (!policy) return null;
  const coming = policy.freezes.filter(({ until }) => new Date(until) > new Date());
  if (coming.length === 0 && !policy.weekly_freezes?.length) return <span className="muted">None</span>;
  return coming.map(({ from, until, reason }, at) => (
    <div key={at}>
      {new Date(from) <= new Date() && <Badge tone="warn">in force</Badge>} {reason}
      <small>
        <At time={from} /> to <At time={until} />
      </small>
    </div>
  ));
}

function WeeklyFreezes({ policy }: Row): ReactNode {
  const next = policy?.next_weekly_freeze;
  return (
    <>
      {policy?.weekly_freezes?.map((freeze, at) => (
        <div key={at}>
          {freeze.reason} <small>Every {weeklyText(freeze)}</small>
        </div>
      ))}
      {next &&
        (new Date(next.from) <= new Date() ? (
          <small>
            <Badge tone="warn">in force</Badge> {next.reason}, until <At time={next.until} />
          </small>
        ) : (
          <small>
            Next weekly freeze: <At time={next.from} />
          </small>
        ))}
    </>
  );
}

function MinPlan({ policy }: Row): ReactNode {
  if (!policy?.min_plan) return policy && <span className="muted">Optional</span>;
  const { stages, checks = [], guard_seconds } = policy.min_plan;
  const ignored = ignoredText(policy.min_plan);
  return (
    <>
      {stages.map(cohortText).join(' → ')}
      {policy.automatic && <small>automatic</small>}
      {policy.by_name && <small>by its name, so only for what instances read</small>}
      {checks.length > 0 && <small>{counted(checks.length, 'metric check')}</small>}
      {!!guard_seconds && <small>guard {duration(guard_seconds)}</small>}
      {ignored && <small>ignores {ignored}</small>}
    </>
  );
}

function Exceptions({ project, name, policy }: Row & { project: string }): ReactNode {
  // The list of policies has no warnings.
  const single = useRead(
    policy?.exceptions?.length ? request('get', POLICY, { path: { project, environment: name } }) : undefined,
  );
  if (!policy?.exceptions?.length) return policy && <span className="muted">None</span>;
  return (
    <>
      {policy.exceptions.map((exception, at) => (
        <div key={at}>
          {at + 1}. {matchText(exception)} <small>{demandText(exception)}</small>
        </div>
      ))}
      {single.data?.body.warnings?.map((warning) => (
        <Notice key={warning} tone="warn">
          {sentence(warning)}
        </Notice>
      ))}
    </>
  );
}

function Actions({ project, name, policy }: Row & { project: string }): ReactElement {
  const refusal = useRefusals({ project, environment: name })('project:policy:write');
  return (
    <>
      {(!policy || policy.by_name) && (
        <Button aria-label={`Protect ${name}`} refusal={refusal} onClick={() => protect(project, name, policy)}>
          Protect
        </Button>
      )}
      <Button
        aria-label={policy ? `Change the policy of ${name}` : `Write a policy for ${name}`}
        refusal={refusal}
        onClick={() => askForPolicy(project, name, policy)}
      >
        {policy ? 'Change' : 'Write a policy'}
      </Button>
      {policy && (
        <Button
          tone="danger"
          aria-label={`Remove the policy of ${name}`}
          refusal={refusal}
          onClick={() => removePolicy(project, policy)}
        >
          Remove
        </Button>
      )}
    </>
  );
}

export default function PoliciesPage({ project }: { project: string }): ReactElement {
  const policies = usePolicies(project);
  const environments = useEnvironments(project);
  return (
    <>
      <PageHead
        title="Policies"
        summary="A policy applies to every change that reaches its environment, also through a base or a schema, and to its own loosening."
      >
        <CopyAs call={request('get', '/projects/{project}/policies', { path: { project } })} />
      </PageHead>
      <Loaded query={policies}>
        {(all) => (
          <Table
            label="Policies"
            items={rowsOf(environments, all)}
            columns={{
              Environment: ({ name }) => <EnvironmentBadge name={name} />,
              Approvals: ({ policy, heirs }) => (
                <>
                  {policy ? policy.approvals || 'None needed' : <span className="muted">No policy</span>}
                  {heirs.length > 0 && <small>Changes here must meet the policy of {heirs.join(', ')}</small>}
                </>
              ),
              Approvers: ({ policy }) =>
                !!policy?.approvals &&
                (policy.approvers?.map((id) => actorName(`user:${id}`, policy.names)).join(', ') ??
                  'Any user who may approve'),
              Rollout: (row) => (
                <>
                  <MinPlan {...row} />
                  {!!row.policy?.after?.length && <small>only after {row.policy.after.join(', ')}</small>}
                </>
              ),
              Exceptions: (row) => <Exceptions project={project} {...row} />,
              Freezes: (row) => (
                <>
                  <Freezes {...row} />
                  <WeeklyFreezes {...row} />
                </>
              ),
              Changed: ({ policy }) =>
                policy && (
                  <>
                    <When at={policy.updated_at} />
                    <small>{actorName(policy.updated_by, policy.names)}</small>
                  </>
                ),
              Actions: (row) => <Actions project={project} {...row} />,
            }}
          />
        )}
      </Loaded>
      <SecretAge project={project} />
    </>
  );
}
