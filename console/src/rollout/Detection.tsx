// What the first cohort of each group can detect at the present traffic, and which bake would be enough.
import type { ReactElement, ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { counted, percentage } from '../ui/format';
import { Notice } from '../ui/states';
import { amount, harmsText } from './measure';
import { duration } from './plan';
import './plan.css';

type Forecast = Schemas['Detection'];

/** More groups than this are folded away. */
const NAMED_MAX = 3;

const gapCount = ({ warns, untested }: Forecast): number => warns.length + untested.length;

function GroupForecast({ forecast }: { forecast: Forecast }): ReactElement {
  const {
    group,
    environment,
    instances,
    events_per_second,
    detects,
    warns,
    untested,
    error_rate,
    enough_bake_seconds,
  } = forecast;
  const work = events_per_second > 0 ? `${amount(events_per_second)} events a second` : 'no counted work';
  return (
    <Notice tone={gapCount(forecast) > 0 ? 'warn' : undefined}>
      <p>
        <strong>
          {group} in {environment}
        </strong>{' '}
        begins with {counted(instances, 'instance')} and {work}.{' '}
        {typeof enough_bake_seconds === 'number' ? (
          <>
            A bake of <strong>{duration(enough_bake_seconds)}</strong> sees enough work.
          </>
        ) : (
          'Work is counted by an SDK, or by the agent from an access log or metrics.'
        )}
      </p>
      <p>
        {detects.length > 0 && `This plan stops ${harmsText(detects)}. `}
        {typeof error_rate === 'number' && `It very likely notices if ${percentage(error_rate)} of the work fails. `}
        {warns.length > 0 && `It only warns of ${harmsText(warns)}. `}
        {untested.length > 0 && `It cannot detect ${harmsText(untested, 'disjunction')}.`}
      </p>
    </Notice>
  );
}

export function Detection({ readers }: { readers?: Schemas['Readers'] | null }): ReactNode {
  const groups = (readers?.detection ?? [])
    .toSorted((a, b) => gapCount(b) - gapCount(a))
    .map((forecast, at) => <GroupForecast key={at} forecast={forecast} />);
  // No bake shows anything about a value that no running instance uses.
  if (groups.length === 0 || readers?.only_at_start) return null;
  return (
    <div className="part plan" role="group" aria-label="What this plan can detect">
      <h3>What this plan can detect</h3>
      {groups.slice(0, NAMED_MAX)}
      {groups.length > NAMED_MAX && (
        <details>
          <summary>{counted(groups.length - NAMED_MAX, 'more group')}</summary>
          <div className="plan">{groups.slice(NAMED_MAX)}</div>
        </details>
      )}
    </div>
  );
}
