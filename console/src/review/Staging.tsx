// What Save does under an automatic policy: the stages of the change, and how long they should take.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { expectation, refusesAtStart, skipsBakes } from '../rollout/expectation';
import { cohortText, duration, ignoredText, type Plan } from '../rollout/plan';
import { Notice } from '../ui/states';

/** `plan` is that of the policy, unless the user has chosen another. */
export function Staging({ impact, plan }: { impact?: Schemas['Impact']; plan?: Plan }): ReactNode {
  const demands = impact?.policies.filter(({ min_plan }) => min_plan) ?? [];
  const shown = plan ?? demands[0]?.min_plan;
  if (!impact || !shown) return null;

  const { stages, guard_seconds } = shown;
  const { at_start, only_at_start } = impact.readers ?? {};
  const ignored = ignoredText(shown);
  const isGuarded = !!guard_seconds && !skipsBakes(shown, impact) && !refusesAtStart(shown, impact);
  return (
    <Notice>
      <p>
        The policy of <strong>{demands.map(({ environment }) => environment).join(' and ')}</strong> rolls this change
        out in stages: {stages.map(cohortText).join(' → ')}. {expectation(shown, impact)}
      </p>
      {isGuarded && !only_at_start && (
        <p>A failure during the stages, or in the {duration(guard_seconds)} after them, undoes it.</p>
      )}
      {isGuarded && !!at_start?.length && (
        <p>
          The guard waits for up to a week for the first restart. A failure in the {duration(guard_seconds)} after that
          undoes the change.
        </p>
      )}
      {ignored && <p>The plan ignores {ignored}.</p>}
    </Notice>
  );
}
