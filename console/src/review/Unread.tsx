// The warning that a rollout which a policy demands would abort, because no instance tests the change.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import type { Schemas } from '../api/request';
import { refusesAtStart, skipsBakes } from '../rollout/expectation';
import { TIMEOUT_SECONDS, duration } from '../rollout/plan';
import { fleetHref, useProjectName } from '../shell/links';
import { Notice } from '../ui/states';
import type { Way } from './ways';

export function Unread({ impact, way }: { impact?: Schemas['Impact']; way: Way }): ReactNode {
  const project = useProjectName();
  const { plan, demanding, offered } = way;
  const readers = impact?.readers;
  if (!project || !plan || !readers || demanding.length === 0 || plan.untested === 'allow') return null;
  if (skipsBakes(plan, impact)) return null;
  const isRefused = plan.untested === 'refuse' && !!readers.untested?.length;
  const hasNoReader = readers.instances === 0 || isRefused;
  if (!hasNoReader && !refusesAtStart(plan, impact)) return null;
  const mayAllow = impact?.policies.every(({ min_plan }) => !min_plan || min_plan.untested === 'allow');
  return (
    <Notice tone="warn">
      <strong>This rollout would abort, and change nothing</strong>
      {hasNoReader ? (
        <p>
          No instance that reports to Guardian reads{' '}
          {readers.instances > 0 ? 'some keys of this change' : 'this change'}. The rollout would{' '}
          {isRefused
            ? 'abort at once'
            : `wait for ${duration(plan.timeout_seconds ?? TIMEOUT_SECONDS)}, and then abort`}
          . Do one of these:
        </p>
      ) : (
        <p>The plan refuses untested keys, and no instance can test this change without a restart. Do one of these:</p>
      )}
      <ul className="remedies">
        {hasNoReader && (
          <li>
            Start an instance that reads it and reports, before the rollout starts.{' '}
            <Link href={fleetHref(project, { env: demanding[0] })}>See the instances</Link>.
          </li>
        )}
        {mayAllow ? (
          <li>Set “Untested keys” to “Allow” in the plan below.</li>
        ) : (
          <li>
            Have an admin allow untested keys, or add an exception for this key, in{' '}
            <Link href={`/projects/${project}/policies`}>the policy of {demanding.join(' and ')}</Link>.
          </li>
        )}
        <li>
          If it is urgent,{' '}
          {offered.includes('emergency') ? 'choose “As an emergency change”' : 'ask an admin for an emergency change'}.
        </li>
      </ul>
    </Notice>
  );
}
