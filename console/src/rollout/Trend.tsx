// The last values of a signal or a metric check, as a small chart with its bounds.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { counted } from '../ui/format';

const WIDTH = 160;
const HEIGHT = 44;
const MARGIN = 5;

interface Props {
  name: string;
  history: Schemas['Measurement'][];
  bounds: (number | null | undefined)[];
  format: (value: number) => string;
}

const isNumber = (value: unknown): value is number => typeof value === 'number';

/** A failure is a cross, so that it differs by more than its colour. Missing data is a gap in the line. */
export function Trend({ name, history, bounds, format }: Props): ReactElement {
  const values = history.map(({ value }) => value).filter(isNumber);
  if (values.length === 0) return <span />;
  const limits = bounds.filter(isNumber);
  const low = Math.min(0, ...values, ...limits);
  const range = Math.max(0, ...values, ...limits) - low || 1;
  const x = (at: number): number => MARGIN + ((WIDTH - 2 * MARGIN) * at) / Math.max(1, history.length - 1);
  const y = (value: number): number => HEIGHT - MARGIN - (HEIGHT - 2 * MARGIN) * ((value - low) / range);
  const line = history.map(({ value }, at) =>
    isNumber(value) ? `${isNumber(history[at - 1]?.value) ? 'L' : 'M'}${x(at)} ${y(value)}` : '',
  );
  const failures = history.filter(({ failing }) => failing).length;
  const label =
    `${name} over time: ${counted(values.length, 'value')} between ${format(Math.min(...values))} and ` +
    `${format(Math.max(...values))}, ${failures} out of bounds`;
  return (
    <svg className="trend" role="img" aria-label={label} width={WIDTH} height={HEIGHT}>
      {limits.map((limit, at) => (
        <path key={at} className="bound" d={`M0 ${y(limit)}H${WIDTH}`} />
      ))}
      <path d={line.join('')} />
      {history.map(
        ({ at: time, value, failing }, at) =>
          isNumber(value) && (
            <path
              key={at}
              className={failing ? 'cross' : 'dot'}
              d={`M${x(at)} ${y(value)}${failing ? 'm-3-3l6 6m0-6l-6 6' : 'h0'}`}
            >
              <title>{`${format(value)} at ${new Date(time).toLocaleTimeString()}`}</title>
            </path>
          ),
      )}
    </svg>
  );
}
