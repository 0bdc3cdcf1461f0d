// One measure over time: the cohort and the stable instances on one scale, which begins at zero.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { lookOf } from './measure';
import { duration } from './plan';

const WIDTH = 160;
const HEIGHT = 52;
const MARGIN = 6;
/** The cohort is drawn last, and so on top. */
const SIDES = ['stable', 'cohort'] as const;

type Side = (typeof SIDES)[number];

/** The stable line is wide and a worse value is a cross, so that they differ by more than their colours. */
export function MeasureChart({ measure: { name, history } }: { measure: Schemas['MeasureResult'] }): ReactNode {
  const { format } = lookOf(name);
  const valuesOf = (side: Side): number[] => history.flatMap((point) => point[side] ?? []);
  const sides = SIDES.filter((side) => valuesOf(side).length > 0);
  if (sides.length === 0) return null;

  const top = Math.max(...sides.flatMap(valuesOf));
  const times = history.map(({ at }) => Date.parse(at));
  const start = Math.min(...times);
  const spanMs = Math.max(...times) - start;
  const position = (time: string, value: number): string => {
    const x = MARGIN + ((WIDTH - 2 * MARGIN) * (Date.parse(time) - start)) / (spanMs || 1);
    const y = HEIGHT - MARGIN - ((HEIGHT - 2 * MARGIN) * value) / (top || 1);
    return `${x} ${y}`;
  };
  // Missing data is a gap, and `h0` makes a single value visible.
  const line = (side: Side): string[] =>
    history.map(({ at: time, [side]: value }, at) => {
      if (typeof value !== 'number') return '';
      return `${typeof history[at - 1]?.[side] === 'number' ? 'L' : 'M'}${position(time, value)}h0`;
    });
  const range = (side: Side): string =>
    `${side} between ${format(Math.min(...valuesOf(side)))} and ${format(Math.max(...valuesOf(side)))}`;

  const label = `${name} over time: ${sides.map(range).join(', ')}, ${history.filter(({ worse }) => worse).length} worse`;
  return (
    <figure>
      <svg className="trend" role="img" aria-label={label} viewBox={`0 0 ${WIDTH} ${HEIGHT}`}>
        {sides.map((side) => (
          <path key={side} className={`of-${side}`} d={line(side).join('')} />
        ))}
        {history.map(
          ({ at: time, cohort, worse }, at) =>
            typeof cohort === 'number' && (
              <path
                key={at}
                className={worse ? 'cross' : 'dot'}
                d={`M${position(time, cohort)}${worse ? 'm-2-2l4 4m0-4l-4 4' : 'h0'}`}
              >
                <title>{`${format(cohort)} at ${new Date(time).toLocaleTimeString()}`}</title>
              </path>
            ),
        )}
      </svg>
      <figcaption>
        <small>{top > 0 ? `0 to ${format(top)}` : 'always 0'}</small>{' '}
        {spanMs > 0 && <small>{duration(spanMs / 1000)}</small>}
      </figcaption>
    </figure>
  );
}
