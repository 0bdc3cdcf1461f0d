// The rows of the matrix. Only those on the screen are in the page.
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useEffect, useLayoutEffect, useRef, type CSSProperties, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import type { ChangeRequest } from '../changes/change';
import { temporaryValues } from '../changes/ends';
import type { FleetCounts } from '../fleet/useFleets';
import { EnvironmentBadge } from '../ui/controls';
import { Icon, type IconName } from '../ui/Icon';
import { KeyUse } from '../uses/parts';
import type { Uses } from '../uses/useUses';
import { Cell } from './Cell';
import { chainOf, fieldsOf, mainColumn } from './cells';
import { useFlagWords, type FlagWords } from './useFlagWords';

const ROW_PX = 44;
/** Such a screen has room for only one or two environments. */
const NARROW = '(max-width: 760px)';

interface Props {
  project: string;
  columns: Schemas['MatrixColumn'][];
  fleets: FleetCounts[];
  /** The requests that are open or rolling. */
  changes: ChangeRequest[];
}

/** The end of a temporary change to what an environment gets for a key. */
function endOf({ columns, changes }: Props, environment: string, key: string): ChangeRequest | undefined {
  return changes.find((end) => end.ends && temporaryValues(end, chainOf(environment, columns), key).length > 0);
}

/** The request that changes what an environment gets for a key. A rollout comes first. */
function changeOf({ columns, changes }: Props, environment: string, key: string): ChangeRequest | undefined {
  const layers = chainOf(environment, columns);
  const all = changes.filter(
    ({ state, stale, ends, targets, impact }) =>
      !stale &&
      (!ends || state === 'rolling') &&
      impact.environments.includes(environment) &&
      targets.some((one) => one.kind === 'config' && one.name === key && layers.includes(one.environment ?? '')),
  );
  return all.find(({ state }) => state === 'rolling') ?? all[0];
}

interface RowProps extends Props {
  row: Schemas['MatrixRow'];
  index: number;
  flagWords: FlagWords;
  uses: Uses;
}

const Row = memo(function Row(props: RowProps): ReactElement {
  const { project, columns, fleets, row, index, flagWords, uses } = props;
  const shown = fieldsOf(row.cells, columns);
  return (
    <div role="row" aria-rowindex={index + 2} style={{ translate: `0 ${index * ROW_PX}px` }}>
      <div role="rowheader" title={row.key}>
        <code className="clipped">{row.key}</code>{' '}
        <small className="clipped">
          <KeyUse uses={uses} name={row.key} />
        </small>
      </div>
      {row.cells.map((cell, at) => {
        const environment = columns[at]?.name ?? '';
        return (
          <Cell
            key={environment}
            place={{ project, environment, key: row.key }}
            cell={cell}
            shown={shown[at]}
            words={flagWords[`${environment}/${row.key}`]}
            fleet={fleets.find((fleet) => fleet.environment === environment)}
            change={changeOf(props, environment, row.key)}
            until={endOf(props, environment, row.key)?.not_before}
          />
        );
      })}
    </div>
  );
});

function Legend({ columns, fleets, changes }: Props): ReactElement {
  const isPartial = columns.some(({ name, abstract }) => !abstract && fleets.every((one) => one.environment !== name));
  const entries: [IconName, string | false][] = [
    ['own', 'set here'],
    ['differs', 'differs from its base, or from the first column'],
    ['inherited', columns.some(({ base }) => base) && 'inherited'],
    ['fleet', `instances that read it${isPartial ? ', not counted in every environment' : ''}`],
    ['request', changes.some(({ state, ends }) => state === 'open' && !ends) && 'open request'],
    ['clock', changes.some(({ ends }) => ends) && 'temporary value'],
    ['rollout', changes.some(({ state }) => state === 'rolling') && 'rollout'],
  ];
  return (
    <ul className="legend row" aria-label="Legend">
      {entries.map(
        ([icon, text]) =>
          text && (
            <li key={icon}>
              <Icon name={icon} />
              {text}
            </li>
          ),
      )}
    </ul>
  );
}

interface TableProps extends Props {
  rows: Schemas['MatrixRow'][];
  uses: Uses;
  isWhole: boolean;
  /** Gets the index of the last row on the screen. */
  onShown: (index: number) => void;
}

export function MatrixTable({ rows, uses, isWhole, onShown, ...props }: TableProps): ReactElement {
  const { project, columns } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const list = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_PX,
    overscan: 8,
  });
  const shown = list.getVirtualItems();
  const flagWords = useFlagWords(
    project,
    columns,
    rows,
    shown.flatMap(({ index }) => rows[index] ?? []),
  );
  // In steps, so that the page is not rendered again for every row.
  const last = Math.ceil((shown.at(-1)?.index ?? 0) / 20) * 20;
  useEffect(() => onShown(last), [last, onShown]);
  const main = mainColumn(columns);
  useLayoutEffect(() => {
    const box = scroller.current;
    const [keys, ...heads] = box?.querySelectorAll<HTMLElement>('[role=columnheader]') ?? [];
    const head = heads[main];
    if (box && keys && head && matchMedia(NARROW).matches) box.scrollLeft = head.offsetLeft - keys.offsetWidth;
  }, [main]);
  return (
    <>
      {columns.length > 1 && <small className="sideways">Scroll sideways for all {columns.length} environments.</small>}
      <div ref={scroller} className="matrix panel" style={{ '--columns': columns.length } as CSSProperties}>
        <div role="table" aria-label="Keys by environments" aria-rowcount={isWhole ? rows.length + 1 : -1}>
          <div role="row" aria-rowindex={1} className="head">
            <div role="columnheader">Key and last use</div>
            {columns.map(({ name, base, abstract }) => (
              <div role="columnheader" key={name}>
                <EnvironmentBadge name={name} />
                <small className="clipped">{base ? `inherits ${base}` : abstract && 'only a base'}</small>
              </div>
            ))}
          </div>
          <div role="rowgroup" style={{ height: rows.length * ROW_PX }}>
            {shown.map(({ index }) => {
              const row = rows[index];
              return row && <Row key={row.key} {...props} row={row} index={index} flagWords={flagWords} uses={uses} />;
            })}
          </div>
        </div>
      </div>
      <Legend {...props} />
    </>
  );
}
