// What a policy that demands rollouts does to the change of a flag. Most readers of flags do not report.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { skipsBakes } from '../rollout/expectation';
import { Notice } from '../ui/states';

type Props = { impact?: Schemas['Impact'] };

const demandsOf = ({ impact }: Props): Schemas['PolicyDemand'][] =>
  impact?.policies.filter(({ min_plan }) => min_plan) ?? [];
const namesOf = (items: { environment: string }[]): string => items.map(({ environment }) => environment).join(' and ');
const EXCEPTION = 'On the page Policies, an admin can add an exception for flags, so that they need no rollout.';

/** The review itself warns if the rollout would abort. */
export function SlowKill(props: Props): ReactNode {
  const demands = demandsOf(props);
  if (demands.length === 0) return null;
  return (
    <Notice tone="warn">
      <strong>Only an emergency change stops this flag at once</strong>
      <p>
        The policy of {namesOf(demands)} demands a rollout. Applications that ask the server for the flag keep their
        variant until that has passed its last stage. {EXCEPTION}
      </p>
    </Notice>
  );
}

export function StagedSteps(props: Props): ReactNode {
  const demands = demandsOf(props);
  const { instances, untested = [] } = props.impact?.readers ?? {};
  if (demands.length === 0) return null;
  const outcomes = demands.map(({ min_plan }) =>
    min_plan && skipsBakes(min_plan, props.impact) ? 'allow' : min_plan?.untested,
  );
  const aborts =
    untested.length > 0 && outcomes.some((outcome) => outcome === 'refuse' || (outcome !== 'allow' && instances === 0));
  return (
    <Notice tone="warn">
      {aborts && <strong>These steps would abort, and change nothing</strong>}
      <p>
        The policy of {namesOf(demands)} makes each step a rollout, which starts at the time of the step.{' '}
        {aborts && `It needs an instance that reads the flag and reports, and ${namesOf(untested)} has none. `}
        {EXCEPTION}
      </p>
    </Notice>
  );
}
