// Values over time: the cohort and the stable instances on one scale, which begins at zero.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { duration } from './plan';

const HEIGHT = 52;
const MARGIN = 6;
/** The cohort is drawn last, and so on top. */
const SIDES = ['stable', 'cohort'] as const;

type Side = (typeof SIDES)[number];

interface Props {
  name: string;
  history: Schemas['MeasurePoint'][];
  format: (value: number) => string;
  /** In the units of the height. */
  width?: number;
  switchBacks?: Schemas['SwitchBack'][];
}

/** The stable line is wide and a worse value is a cross, so that they differ by more than their colours. */
export function MeasureChart({ name, history, format, width = 160, switchBacks = [] }: Props): ReactNode {
  const valuesOf = (side: Side): number[] => history.flatMap((point) => point[side] ?? []);
  const sides = SIDES.filter((side) => valuesOf(side).length > 0);
  if (sides.length === 0) return null;

  const top = Math.max(...sides.flatMap(valuesOf));
  const times = history.map(({ at }) => Date.parse(at));
  const start = Math.min(...times);
  const marked = switchBacks.filter(({ ended_at }) => !ended_at || Date.parse(ended_at) > start);
  // A switch back may begin or end after the last value.
  const spanMs = Math.max(...times, ...marked.map((one) => Date.parse(one.ended_at ?? one.began_at))) - start;
  const x = (time: string): number => MARGIN + ((width - 2 * MARGIN) * (Date.parse(time) - start)) / (spanMs || 1);
  const position = (time: string, value: number): string =>
    `${x(time)} ${HEIGHT - MARGIN - ((HEIGHT - 2 * MARGIN) * value) / (top || 1)}`;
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
      <svg className="trend" role="img" aria-label={label} viewBox={`0 0 ${width} ${HEIGHT}`}>
        {marked.map(({ began_at, ended_at }, at) => {
          const left = Math.max(0, x(began_at));
          const right = ended_at ? x(ended_at) : width;
          return <rect key={at} className="switch-back" x={left} width={Math.max(1, right - left)} height={HEIGHT} />;
        })}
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
