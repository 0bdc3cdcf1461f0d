// The metric checks of a plan, with their last results.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { sentence } from '../ui/format';
import { boundsText, type Plan } from './plan';
import { Trend } from './Trend';

const TONES: Record<string, 'good' | 'bad' | 'warn'> = { passing: 'good', failing: 'bad', no_data: 'warn' };

const rounded = (value: number): string => String(Number(value.toPrecision(4)));

export function Metrics({ plan, results }: { plan: Plan; results?: Schemas['MetricResult'][] }): ReactNode {
  if (!plan.checks?.length) return null;
  return (
    <ul className="part metrics" aria-label="Metric checks">
      {plan.checks.map((check) => {
        const {
          state,
          query,
          value,
          failures,
          detail,
          history = [],
        } = results?.find(({ name }) => name === check.name) ?? {};
        return (
          <li key={check.name}>
            <div>
              <div className="row">
                <strong>{check.name}</strong>
                {state && (
                  <Badge tone={TONES[state]}>
                    {state.replace('_', ' ')}
                    {!!failures && `: ${failures} of 3`}
                  </Badge>
                )}
                <small>{detail ? sentence(detail) : `on ${check.server}`}</small>
              </div>
              <code className="muted">{query || check.query}</code>
            </div>
            <Trend name={check.name} history={history} bounds={[check.min, check.max]} format={rounded} />
            <div className={`measured ${state ?? ''}`}>
              {typeof value === 'number' && <strong title={String(value)}>{rounded(value)}</strong>}
              <small>must be {boundsText(check)}</small>
            </div>
          </li>
        );
      })}
    </ul>
  );
}
