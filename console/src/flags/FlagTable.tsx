// Flags by environments. A cell has the switch, what users get, and the changes that are still to come.
import { useMemo, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { StateBadge, titleOf, type ChangeRequest } from '../changes/change';
import type { Layer } from '../config/source';
import { changeHref, flagHref } from '../shell/links';
import { At, Button, EnvironmentBadge } from '../ui/controls';
import { isProduction } from '../ui/format';
import { Failure, Loaded, Notice } from '../ui/states';
import { Switch } from './changes';
import { useFlags, type FlagColumn } from './listing';
import { PendingGaps, usePending } from './pending';
import { servingOf, stateOf } from './words';

const PAGE_SIZE = 50;

function State({ place, flag: { meta, text } }: { place: ConfigPlace; flag: Layer }): ReactElement {
  const refusal = useWriteRefusal(place.project, place.environment);
  const [state, serving] = useMemo(() => [stateOf(text), servingOf(text)], [text]);
  return (
    <>
      <div className="row">
        <Switch place={place} on={state === 'On'} refusal={refusal} />
        <strong className={state === 'Killed' ? 'killed' : undefined}>{state}</strong>
        {meta.inherited && <small>inherited</small>}
      </div>
      <Link href={flagHref(place)} aria-label={`${serving}: ${place.key} in ${place.environment}`}>
        {serving}
      </Link>
    </>
  );
}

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
        {next.not_before && <At time={next.not_before} />}
        {live.length > 1 && ` and ${live.length - 1} more`}
      </small>
    </div>
  );
}

function absence({ error, scope }: FlagColumn, key: string): string {
  if (error) return 'Could not be read';
  return scope.some((prefix) => key.startsWith(prefix)) ? 'No such flag' : 'No access';
}

interface Props {
  project: string;
  names: string[];
  prefix: string;
  empty: ReactNode;
}

export function FlagTable({ project, names, prefix, empty }: Props): ReactElement {
  const [count, setCount] = useState(PAGE_SIZE);
  const list = useFlags(project, names, prefix, count);
  const pending = usePending(project);
  const row = (key: string, columns: FlagColumn[]): ReactElement => {
    const having = columns.filter(({ flags }) => flags.has(key)).map(({ environment }) => environment);
    return (
      <tr key={key}>
        <th scope="row">
          <Link href={flagHref({ project, key, environment: having.find(isProduction) ?? having.at(-1) ?? '' })}>
            <code>{key}</code>
          </Link>
        </th>
        {columns.map((column) => {
          const { environment } = column;
          const flag = column.flags.get(key);
          return (
            <td key={environment}>
              <span className="on-phone">
                <EnvironmentBadge name={environment} />
              </span>
              <div className="flag-cell">
                {flag ? (
                  <State place={{ project, environment, key }} flag={flag} />
                ) : (
                  <span className="muted">{absence(column, key)}</span>
                )}
                <Coming changes={pending.of(environment, key)} />
              </div>
            </td>
          );
        })}
      </tr>
    );
  };
  return (
    <Loaded query={list}>
      {({ keys, columns, hasMore }) => {
        const error = columns.find((column) => column.error)?.error;
        const closed = columns.filter((one) => one.scope.length === 0 && !one.error).map((one) => one.environment);
        return (
          <>
            {error && <Failure error={error} retry={list.refetch} />}
            {closed.length > 0 && <Notice>You may not read the flags of {closed.join(', ')}.</Notice>}
            <PendingGaps pending={pending} />
            {keys.length === 0 ? (
              columns.some(({ scope }) => scope.length > 0) && !error && empty
            ) : (
              <div className="panel scrolls flag-table" role="region" aria-label="Table: Flags" tabIndex={0}>
                <table aria-label="Flags">
                  <thead>
                    <tr>
                      <th scope="col">Flag</th>
                      {columns.map(({ environment }) => (
                        <th key={environment} scope="col">
                          <EnvironmentBadge name={environment} />
                        </th>
                      ))}
                    </tr>
                  </thead>
                  <tbody>{keys.map((key) => row(key, columns))}</tbody>
                </table>
              </div>
            )}
            {hasMore && (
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
