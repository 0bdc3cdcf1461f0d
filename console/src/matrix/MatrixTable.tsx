// The rows of the matrix. Only those on the screen are in the page.
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useEffect, useRef, type CSSProperties, type ReactElement } from 'react';
import { Link } from 'wouter';
import type { Schemas } from '../api/request';
import { masked } from '../json/secret';
import { configHref } from '../shell/links';
import { EnvironmentBadge } from '../ui/controls';
import { Icon, type IconName } from '../ui/Icon';

const ROW_PX = 36;

const STATES: Record<string, [IconName, string]> = {
  own: ['own', 'own'],
  differs: ['differs', 'differs'],
  inherited: ['inherited', 'inherited'],
  missing: ['missing', 'missing'],
  hidden: ['hidden', 'hidden'],
  no_access: ['lock', 'no access'],
};

/** A preview without the outer braces and the quotes of simple names. */
function readable(preview: string): string {
  const inner = preview.startsWith('{"') ? preview.slice(1).replace(/\}$/, '') : preview;
  return masked(inner).replace(/"([^"\\]*(?:\\.[^"\\]*)*)"(:)?|,/g, (token, name?: string, colon?: string) =>
    token === ',' ? ', ' : colon ? `${name}: ` : token,
  );
}

interface Props {
  project: string;
  columns: Schemas['MatrixColumn'][];
}

const Row = memo(function Row({
  project,
  columns,
  row,
  index,
}: Props & { row: Schemas['MatrixRow']; index: number }): ReactElement {
  return (
    <div role="row" aria-rowindex={index + 2} style={{ translate: `0 ${index * ROW_PX}px` }}>
      <div role="rowheader" title={row.key}>
        <code className="clipped">{row.key}</code>
      </div>
      {row.cells.map(({ state, preview, source }, at) => {
        const environment = columns[at]?.name ?? '';
        const [icon, word] = STATES[state] ?? ['own', state];
        const isOwn = state === 'own' || state === 'differs';
        const content = (
          <>
            <Icon name={icon} />
            {isOwn ? <code className="clipped">{readable(preview ?? '')}</code> : word}
          </>
        );
        return (
          <div role="cell" key={environment} className={state}>
            {state === 'no_access' ? (
              <span>{content}</span>
            ) : (
              <Link
                href={configHref({ project, environment, key: row.key })}
                aria-label={`${row.key} in ${environment}: ${word}`}
                title={preview ? `${source ? `From ${source}: ` : ''}${readable(preview)}` : undefined}
              >
                {content}
              </Link>
            )}
          </div>
        );
      })}
    </div>
  );
});

interface TableProps extends Props {
  rows: Schemas['MatrixRow'][];
  isWhole: boolean;
  /** Gets the index of the last row on the screen. */
  onShown: (index: number) => void;
}

export function MatrixTable({ project, columns, rows, isWhole, onShown }: TableProps): ReactElement {
  const scroller = useRef<HTMLDivElement>(null);
  const list = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_PX,
    overscan: 8,
  });
  const shown = list.getVirtualItems();
  // In steps, so that the page is not rendered again for every row.
  const last = Math.ceil((shown.at(-1)?.index ?? 0) / 20) * 20;
  useEffect(() => onShown(last), [last, onShown]);
  return (
    <>
      <div ref={scroller} className="matrix panel" style={{ '--columns': columns.length } as CSSProperties}>
        <div role="table" aria-label="Keys by environments" aria-rowcount={isWhole ? rows.length + 1 : -1}>
          <div role="row" aria-rowindex={1} className="head">
            <div role="columnheader">Key</div>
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
              return row && <Row key={row.key} project={project} columns={columns} row={row} index={index} />;
            })}
          </div>
        </div>
      </div>
      <ul className="legend row" aria-label="Legend">
        <li>
          <Icon name="own" />
          its own document
        </li>
        <li>
          <Icon name="differs" />
          differs from its base, or from the first column
        </li>
        <li>
          <Icon name="hidden" />
          hides the config of its base
        </li>
      </ul>
    </>
  );
}
