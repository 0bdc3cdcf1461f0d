// The last changes of all projects. It reads past a long run, with a bounded number of requests.
import { useInfiniteQuery } from '@tanstack/react-query';
import { useEffect, useMemo, useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { Changes } from '../activity/Changes';
import { POLL_MS, useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';
import { href } from '../shell/links';
import { Button } from '../ui/controls';
import { author, counted } from '../ui/format';
import { Section } from '../ui/layout';
import { Empty, Failure, Loading } from '../ui/states';
import { NEWEST, positionAfter, readPage } from './feed';
import { foldRuns } from './runs';

/** What each "Show more" adds at most. */
const STEP = { rows: 10, pages: 6 };

/** The requests on this page have only the names of their authors, so the changes do not use their addresses. */
const byName = (change: Schemas['FeedItem']): Schemas['FeedItem'] =>
  change.created_by_name ? { ...change, created_by_email: undefined } : change;

export function LastChanges(): ReactElement {
  const [steps, setSteps] = useState(1);
  const feed = useInfiniteQuery({
    queryKey: ['/activity', 'runs'],
    queryFn: ({ pageParam }) =>
      readPage(async (query) => (await send(request('get', '/activity', { query }))).body, pageParam),
    initialPageParam: NEWEST,
    getNextPageParam: (_, pages) => positionAfter(pages),
    gcTime: 0,
  });
  const { data, hasNextPage, isFetching, error, fetchNextPage, refetch } = feed;
  const all = useMemo(() => foldRuns(data?.pages.flatMap(({ items }) => items.map(byName)) ?? []), [data]);
  const rows = all.slice(0, steps * STEP.rows);
  const goesOn = hasNextPage && all.length === rows.length && (data?.pages.length ?? 0) < steps * STEP.pages;
  useEffect(() => {
    if (goesOn && !isFetching && !error) void fetchNextPage();
  }, [goesOn, isFetching, error, data, fetchNextPage]);

  // The pages of a long run are too large to poll, so they are read again only if the newest change differs.
  const head = useRead(request('get', '/activity', { query: { page_size: 1 } }), POLL_MS);
  const isBehind = head.isSuccess && head.data.body.items[0]?.revision !== all[0]?.change.revision;
  useEffect(() => {
    if (isBehind) void refetch({ cancelRefetch: false });
  }, [isBehind, head.dataUpdatedAt, refetch]);

  const fold = (change: Schemas['FeedItem']): ReactNode => {
    const row = rows.find((one) => one.change === change);
    if (!row?.folded) return null;
    return (
      <li className="change folded">
        <Link href={href(`/projects/${change.project}/activity`, { actor: change.created_by })}>
          {hasNextPage && row === all.at(-1) && 'At least '}
          {counted(row.folded, 'more change')} by {author(change)} in {change.project}
        </Link>
      </li>
    );
  };
  const failure = error ?? head.error;
  return (
    <Section title="Last changes">
      {hasCode(failure, 'forbidden') ? (
        <Empty title="You may not read configs" />
      ) : (
        <>
          {failure && <Failure error={failure} retry={() => Promise.all([refetch(), head.refetch()])} />}
          {rows.length > 0 && <Changes changes={rows.map(({ change }) => change)} after={fold} />}
          {!error && (!data || goesOn) ? (
            <Loading />
          ) : hasNextPage || all.length > rows.length ? (
            <div>
              <Button onClick={() => setSteps(steps + 1)}>Show more</Button>
            </div>
          ) : (
            !failure &&
            rows.length === 0 && (
              <Empty title="Nothing has changed yet">The changes of all your projects appear here.</Empty>
            )
          )}
        </>
      )}
    </Section>
  );
}
