// The error rates of a group, beside those with which the server compares them.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { LOGS_SIGNAL } from '../fleet/rates';
import { counted, percentage } from '../ui/format';
import { Trend } from './Trend';

const LOOKS: Record<string, { text: string; tone?: 'good' | 'bad' | 'warn' }> = {
  passing: { text: 'passing', tone: 'good' },
  failing: { text: 'failing', tone: 'bad' },
  shared: { text: 'stable instances fail too', tone: 'warn' },
  warning: { text: 'above its limit', tone: 'warn' },
};

function comparison({ name, events, earlier_rate, stable_rate }: Schemas['Signal']): string {
  const rates = Object.entries({ before: earlier_rate, stable: stable_rate }).flatMap(([name, rate]) =>
    typeof rate === 'number' ? [`${name} ${percentage(rate)}`] : [],
  );
  return [name === LOGS_SIGNAL ? 'errors that the application logged' : counted(events, 'event'), ...rates].join(' · ');
}

export function Signals({ signals }: { signals: Schemas['Signal'][] }): ReactNode {
  if (signals.length === 0) return null;
  return (
    <ul className="metrics" aria-label="Signals">
      {signals.map((signal) => {
        const { name, state, rate, limit, history } = signal;
        return (
          <li key={name}>
            <div>
              <div className="row">
                <strong>{name}</strong> <Badge tone={LOOKS[state]?.tone}>{LOOKS[state]?.text ?? state}</Badge>
              </div>
              <small>{comparison(signal)}</small>
            </div>
            <Trend name={name} history={history} bounds={[limit]} format={percentage} />
            <div className={`measured ${state}`}>
              {typeof rate === 'number' && <strong>{percentage(rate)}</strong>}
              {typeof limit === 'number' && <small>limit {percentage(limit)}</small>}
            </div>
          </li>
        );
      })}
    </ul>
  );
}
