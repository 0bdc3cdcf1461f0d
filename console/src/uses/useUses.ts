// Reads the last uses of a project's keys.
import { useInfiniteQuery } from '@tanstack/react-query';
import { useCallback, useEffect, useMemo, useState } from 'react';
import { request, withQuery, type Schemas } from '../api/request';
import { send } from '../api/session';
import { useQueryString } from '../shell/links';
import { USE_FILTERS, type UseFilter } from './lastUse';

export interface Uses {
  /** The keys that pass the filter. Missing while they are read, and after a failure: an older answer may be wrong. */
  byKey?: Map<string, Schemas['KeyUseItem']>;
  filter?: UseFilter;
  error: Error | null;
  retry: () => unknown;
  /** Says that a key is on the screen, so that the list is read up to it. */
  show: (key: string) => void;
}

/** The filter in the URL. An unknown value counts as "Any", which its field then shows. */
export function useUseFilter(): UseFilter | undefined {
  const { get } = useQueryString();
  return USE_FILTERS.find(({ value }) => value === get('use'));
}

/** The first page covers the keys that a list shows at first. */
const FIRST_PAGE = { page_token: '', page_size: 200 };
const PAGE_SIZE = 1000;

interface Scope {
  environment?: string;
  prefix?: string;
  /** Whether all keys are needed at once, as with a filter. Otherwise the list is read only as far as it is shown. */
  isWhole?: boolean;
}

export function useUses(project: string, { environment, prefix, isWhole }: Scope, filter?: UseFilter): Uses {
  const query = { environment: environment ? [environment] : undefined, prefix, unused_days: filter?.unusedDays };
  const call = request('get', '/projects/{project}/uses', { path: { project }, query });
  const { data, error, refetch, hasNextPage, isFetching, fetchNextPage } = useInfiniteQuery({
    queryKey: [call.url, 'pages'],
    queryFn: async ({ pageParam }) => (await send(withQuery(call, pageParam))).body,
    initialPageParam: FIRST_PAGE,
    getNextPageParam: ({ next_page_token: page_token }) => (page_token ? { page_token, page_size: PAGE_SIZE } : null),
  });
  const items = useMemo(() => data?.pages.flatMap((page) => page.items), [data]);
  const [lastShown, setLastShown] = useState('');
  const show = useCallback((key: string) => setLastShown((last) => (key > last ? key : last)), []);

  // The server sorts by key, so the last key says how far the list is known.
  const isPartial = hasNextPage && !!(isWhole || filter);
  const goesOn = isPartial || (hasNextPage && (items?.at(-1)?.key ?? '') < lastShown);
  useEffect(() => {
    if (goesOn && !isFetching && !error) void fetchNextPage({ cancelRefetch: false });
  }, [goesOn, isFetching, error, data, fetchNextPage]);

  return useMemo(() => {
    const passing = error || isPartial ? undefined : items?.filter(({ state }) => !filter || state === filter.state);
    return { byKey: passing && new Map(passing.map((use) => [use.key, use])), filter, error, retry: refetch, show };
  }, [items, isPartial, error, filter, refetch, show]);
}
