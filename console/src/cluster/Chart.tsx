// A live line chart. Its caption has the newest values as text.
import { useEffect, useRef, type ReactElement } from 'react';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';

interface Props {
  title: string;
  times: number[];
  /** The second line is dashed. */
  lines: Record<string, (number | null)[]>;
}

/** The width of the time axis, in seconds. */
export const SPAN_S = 120;

export function Chart({ title, times, lines }: Props): ReactElement {
  const parent = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(null);
  const count = Object.keys(lines).length;
  useEffect(() => {
    const element = parent.current;
    if (!element) return;
    // A canvas knows no design tokens, so the style sheet lends three colours of the element.
    const colour = (name: 'color' | 'caretColor' | 'outlineColor') => (): string => getComputedStyle(element)[name];
    const axis = {
      stroke: colour('color'),
      grid: { stroke: colour('outlineColor'), width: 1 },
      ticks: { show: false },
    };
    const chart = new UPlot(
      {
        width: element.clientWidth,
        height: 150,
        legend: { show: false },
        cursor: { show: false },
        scales: {
          x: { range: () => [Date.now() / 1000 - SPAN_S, Date.now() / 1000] },
          y: { range: (_, __, max) => [0, (max || 1) * 1.2] },
        },
        axes: [
          {
            ...axis,
            space: 90,
            size: 30,
            values: (_, ticks) => ticks.map((tick) => new Date(tick * 1000).toLocaleTimeString('en-GB')),
          },
          axis,
        ],
        series: [
          {},
          ...Array.from({ length: count }, (_, at) => ({
            stroke: colour('caretColor'),
            width: 1.5,
            dash: at ? [4, 4] : [],
            spanGaps: true,
            points: { show: false },
          })),
        ],
      },
      [[]],
      element,
    );
    plot.current = chart;
    const sizes = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: 150 }));
    sizes.observe(element);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    const redraw = (): void => chart.redraw(false, true);
    scheme.addEventListener('change', redraw);
    return () => {
      sizes.disconnect();
      scheme.removeEventListener('change', redraw);
      chart.destroy();
    };
  }, [parent, plot, count]);
  useEffect(() => plot.current?.setData([times, ...Object.values(lines)]), [plot, times, lines]);
  return (
    <figure className="panel chart">
      <figcaption className="row">
        <strong className="push-rest">{title}</strong>
        {Object.entries(lines).map(([name, values], at) => (
          <span key={name} className="muted">
            {count > 1 && (at ? '┄ ' : '— ')}
            {name} {values.findLast((value) => value !== null)?.toFixed(1) ?? '…'}
          </span>
        ))}
      </figcaption>
      <div ref={parent} aria-hidden="true" />
    </figure>
  );
}
