// Flags or segments by environments. Each cell also has the changes that are still to come.
import { useMemo, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace, Schemas } from '../api/request';
import { StateBadge, titleOf, type ChangeRequest } from '../changes/change';
import type { Layer } from '../config/source';
import { changeHref } from '../shell/links';
import { At, Button, EnvironmentBadge } from '../ui/controls';
import { absolute, counted, isProduction, timeOrDay } from '../ui/format';
import { Empty, Failure, Loaded, Loading, Notice } from '../ui/states';
import { useBoundConfigs, type BoundColumn } from './listing';
import { PendingGaps, usePending } from './pending';

const PAGE_SIZE = 50;

export interface TableKind {
  title: 'Flag' | 'Segment';
  schema: Schemas['SchemaRef'];
  hrefOf: (place: ConfigPlace) => string;
  /** Whether a key links to an environment that has its own layer, rather than to one that inherits. */
  opensOwner?: boolean;
  Cell: (props: { place: ConfigPlace; config: Layer }) => ReactNode;
  /** What stands below the key. `configs` has those of all shown environments. */
  Notes?: (props: { configs: Layer[] }) => ReactNode;
}

export interface RowFilter {
  matches: (key: string, configs: Layer[]) => boolean;
  /** Follows the number of matches. */
  remark?: string;
  /** Stands for the matches while they cannot be known. */
  substitute?: ReactNode;
  /** Buttons for all matches, shown or not. */
  actions?: (keys: string[], columns: BoundColumn[]) => ReactNode;
}

const configsOf = (key: string, columns: BoundColumn[]): Layer[] =>
  columns.flatMap(({ configs }) => configs.get(key) ?? []);

function Coming({ changes }: { changes: ChangeRequest[] }): ReactNode {
  const live = changes.filter(({ stale }) => !stale);
  const next = live[0] ?? changes[0];
  if (!next) return null;
  return (
    <div className="coming">
      <StateBadge change={next} />
      <Link className="clipped" href={changeHref(next.project, next.id)} title={titleOf(next)}>
        #{next.id} {titleOf(next)}
      </Link>
      <small>
        {next.stale ? 'The schedule has stopped.' : next.not_before && <At time={next.not_before} />}
        {live.length > 1 && ` and ${live.length - 1} more`}
      </small>
    </div>
  );
}

function Temporary({ end: { project, id, not_before = '' } }: { end: ChangeRequest }): ReactElement {
  return (
    <div className="coming">
      <Link href={changeHref(project, id)} title={absolute(not_before)}>
        Temporary until {timeOrDay(not_before)}
      </Link>
    </div>
  );
}

function absence({ error, scope }: BoundColumn, key: string, noun: string): string {
  if (error) return 'Could not be read';
  return scope.some((prefix) => key.startsWith(prefix)) ? `No such ${noun}` : 'No access';
}

export interface TableProps {
  project: string;
  names: string[];
  empty: ReactNode;
}

interface Props extends TableProps {
  kind: TableKind;
  filter?: RowFilter;
  /** Columns after the environments, by heading. */
  facts?: Record<string, (key: string, configs: Layer[]) => ReactNode>;
  /** What stands above the table. `keys` are those that pass the filter. */
  notice?: (keys: string[]) => ReactNode;
}

export function BoundTable({ kind, project, names, filter, facts = {}, notice, empty }: Props): ReactElement {
  const { title, schema, hrefOf, opensOwner, Cell, Notes } = kind;
  const noun = title.toLowerCase();
  const [count, setCount] = useState(PAGE_SIZE);
  // A filter looks into the documents, so it needs all of them.
  const list = useBoundConfigs(schema, { project, names, prefix: '', count: filter ? Infinity : count });
  const found = useMemo(() => {
    const { keys = [], columns = [] } = list.data ?? {};
    return filter ? keys.filter((key) => filter.matches(key, configsOf(key, columns))) : keys;
  }, [list.data, filter]);
  const pending = usePending(project);
  const row = (key: string, columns: BoundColumn[]): ReactElement => {
    const all = columns.filter(({ configs }) => configs.has(key));
    const owners = all.filter(({ configs }) => !configs.get(key)?.meta.inherited);
    const having = (opensOwner && owners.length > 0 ? owners : all).map(({ environment }) => environment);
    return (
      <tr key={key}>
        <th scope="row">
          <Link href={hrefOf({ project, key, environment: having.find(isProduction) ?? having.at(-1) ?? '' })}>
            <code>{key}</code>
          </Link>
          {Notes && <Notes configs={configsOf(key, columns)} />}
        </th>
        {columns.map((column) => {
          const { environment } = column;
          const config = column.configs.get(key);
          const changes = pending.of(environment, key);
          return (
            <td key={environment}>
              <span className="on-phone">
                <EnvironmentBadge name={environment} />
              </span>
              <div className="flag-cell">
                {config ? (
                  <Cell place={{ project, environment, key }} config={config} />
                ) : (
                  <span className="muted">{absence(column, key, noun)}</span>
                )}
                {changes.map((end) => end.ends && <Temporary key={end.id} end={end} />)}
                <Coming changes={changes.filter(({ ends }) => !ends)} />
              </div>
            </td>
          );
        })}
        {Object.entries(facts).map(([name, fact]) => (
          <td key={name} className="fact">
            <span className="on-phone">{name}</span>
            {fact(key, configsOf(key, columns))}
          </td>
        ))}
      </tr>
    );
  };
  return (
    <Loaded query={list}>
      {({ keys, columns, hasMore }) => {
        // The first page, from before the filter was set, would give too few matches.
        if (filter && hasMore) return <Loading />;
        if (filter?.substitute) return filter.substitute;
        const isCut = hasMore || found.length > count;
        const error = columns.find((column) => column.error)?.error;
        const closed = columns.filter((one) => one.scope.length === 0 && !one.error).map((one) => one.environment);
        return (
          <>
            {error && <Failure error={error} retry={list.refetch} />}
            {closed.length > 0 && (
              <Notice>
                You may not read the {noun}s of {closed.join(', ')}.
              </Notice>
            )}
            <PendingGaps pending={pending} />
            {keys.length > 0 && notice?.(found)}
            {keys.length > 0 && (
              <div className="row flag-count">
                <p className="muted" role="status">
                  {filter && `Found ${found.length.toLocaleString('en')} of `}
                  {hasMore && 'More than '}
                  {counted(keys.length, noun)}. {found.length > 0 && filter?.remark}
                  {isCut && ` The first ${Math.min(count, found.length).toLocaleString('en')} are shown.`}
                </p>
                {found.length > 0 && filter?.actions?.(found, columns)}
              </div>
            )}
            {keys.length === 0 ? (
              columns.some(({ scope }) => scope.length > 0) && !error && empty
            ) : found.length === 0 ? (
              <Empty title={`No ${noun} matches`} />
            ) : (
              <div className="panel scrolls flag-table" role="region" aria-label={`Table: ${title}s`} tabIndex={0}>
                <table aria-label={`${title}s`}>
                  <thead>
                    <tr>
                      <th scope="col">{title}</th>
                      {columns.map(({ environment }) => (
                        <th key={environment} scope="col">
                          <EnvironmentBadge name={environment} />
                        </th>
                      ))}
                      {Object.keys(facts).map((name) => (
                        <th key={name} scope="col">
                          {name}
                        </th>
                      ))}
                    </tr>
                  </thead>
                  <tbody>{found.slice(0, count).map((key) => row(key, columns))}</tbody>
                </table>
              </div>
            )}
            {isCut && (
              <div>
                <Button aria-busy={list.isPlaceholderData} onClick={() => setCount(count + PAGE_SIZE)}>
                  Show more
                </Button>
              </div>
            )}
          </>
        );
      }}
    </Loaded>
  );
}
