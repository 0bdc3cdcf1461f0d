// The part of the retry's form in which the user says what the new request ignores too.
import type { ReactNode } from 'react';
import { MEASURES } from '../rollout/measure';
import { RouteText } from '../rollout/RouteText';
import { Checkbox } from '../ui/controls';
import type { ChangeRequest } from './change';

/** Its inputs have the names of the retry's parameters. */
export function IntendedEffects({ change: { plan, rollout } }: { change: ChangeRequest }): ReactNode {
  if (!plan || !rollout || plan.signals === false) return null;
  const routes = new Set(rollout.groups?.flatMap(({ failed_route }) => failed_route ?? []));
  const measures = Object.keys(MEASURES).filter((name) => !plan.ignore?.includes(name));
  return (
    <fieldset>
      <legend>Ignore an effect that is intended</legend>
      {[...routes].map((name) => (
        <Checkbox
          key={name}
          name="ignore_route"
          value={name}
          label={
            <span>
              the route <RouteText text={name} />
            </span>
          }
        />
      ))}
      <div className="filters">
        {measures.map((name) => (
          <Checkbox key={name} name="ignore" value={name} label={name} />
        ))}
      </div>
      <small>The policy must allow that, and earlier approvals then do not carry over.</small>
    </fieldset>
  );
}
