// The calls of a group with the change and without it, and the switch backs that tested whether it is the cause.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { visible } from '../ui/Diff';
import { counted, percentage, timeOrDay } from '../ui/format';
import { MeasureChart } from './MeasureChart';
import { duration } from './plan';
import './measures.css';

const CHART_WIDTH = 320;

function switchBackText(
  { instances, began_at, ended_at, recovered }: Schemas['SwitchBack'],
  hasEnded: boolean,
): string {
  const start = `A switch back (${timeOrDay(began_at)})`;
  const given = `${counted(instances, 'instance')} the earlier configs`;
  if (!ended_at) {
    return hasEnded
      ? `${start} gave ${given}, and lasted until the rollout ended.`
      : `${start} is giving ${given}, to see whether the change is the cause.`;
  }

  const length = duration(Math.max(1, (Date.parse(ended_at) - Date.parse(began_at)) / 1000));
  return `${start} gave ${given} for ${length}, and the trouble ${recovered ? 'ended' : 'did not end'} for all instances.`;
}

interface Props {
  group: Schemas['CohortGroup'];
  /** Whether the rollout and its guard are over. A switch back that was open then has no `ended_at`. */
  hasEnded: boolean;
}

export function Comparison({ group: { comparison, switch_backs = [] }, hasEnded }: Props): ReactNode {
  if (!comparison && switch_backs.length === 0) return null;
  const history = comparison?.history ?? [];
  return (
    <div className="call-comparison" role="group" aria-label="Comparison">
      <div>
        {/* The sentence may begin with the name of a route, which must keep its case. */}
        {comparison && <p className="compared">In this group, {visible(comparison.sentence)}.</p>}
        {switch_backs.map((one, at) => (
          <p key={at}>{switchBackText(one, hasEnded)}</p>
        ))}
      </div>
      {history.length > 0 && (
        <div>
          <div className="chart-legend" aria-hidden="true">
            <small>Share of bad calls</small>
            <small className="of-cohort">with the change</small>
            {history.some(({ stable }) => typeof stable === 'number') && (
              <small className="of-stable">without it</small>
            )}
            {switch_backs.length > 0 && <small className="switch-back">switch back</small>}
          </div>
          <MeasureChart
            name="The share of bad calls"
            history={history}
            format={percentage}
            width={CHART_WIDTH}
            switchBacks={switch_backs}
          />
        </div>
      )}
    </div>
  );
}
