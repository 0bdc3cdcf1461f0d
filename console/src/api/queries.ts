// The cache of everything that was read from the server. The first part of a key is the URL.
import {
  QueryClient,
  keepPreviousData,
  useInfiniteQuery,
  useQuery,
  type InfiniteData,
  type Query,
  type UseInfiniteQueryResult,
  type UseQueryResult,
} from '@tanstack/react-query';
import { use, useEffect } from 'react';
import { AcrossProjects, grantsOf, refusalBy, type Grant, type Target } from './grants';
import { request, withQuery, type ApiRequest, type Schemas } from './request';
import { send, useActor, useSession } from './session';
import { ApiError, hasCode, type Reply } from './transport';

export const cache = new QueryClient({
  defaultOptions: {
    queries: {
      retry: (failures, error) => failures < 2 && error instanceof ApiError && error.isTransient,
      retryDelay: 700,
      structuralSharing: false,
      // The server may be on this machine while the browser has no network.
      networkMode: 'always',
    },
    mutations: { networkMode: 'always' },
  },
});

/** Gives each query with such a URL a reading that begins after the call. */
export async function readAgain(matches: (url: string) => boolean): Promise<void> {
  const predicate = ({ queryKey }: Query): boolean => matches(String(queryKey[0]));
  // The library restarts a running reading only if the query has data. A first one may be from before the change.
  const running = cache.getQueryCache().findAll({ predicate, fetchStatus: 'fetching' });
  const first = running.filter(({ state }) => state.data === undefined);
  await cache.invalidateQueries({ predicate });
  await cache.invalidateQueries({ predicate: (query) => first.includes(query) });
}

/** Reads again what is on the page, after a change. What other pages have read is dropped, so none starts with it. */
export function reload(): Promise<void> {
  cache.removeQueries({ predicate: (query) => query.getObserversCount() === 0 });
  return readAgain((url) => url !== 'dry run');
}

/** A refusal ends the polling: each one is a record in the audit. */
export function polling(ms?: number): (query: { state: { error: Error | null } }) => number | undefined {
  return ({ state: { error } }) => (error instanceof ApiError && [403, 404].includes(error.status) ? undefined : ms);
}

export function useRead<T>(call: ApiRequest<T> | undefined, pollMs?: number): UseQueryResult<Reply<T>> {
  const queryFn = (): Promise<Reply<T>> => send(call as ApiRequest<T>);
  return useQuery({ queryKey: [call?.url], queryFn, enabled: call !== undefined, refetchInterval: polling(pollMs) });
}

interface Page {
  items: unknown[];
  next_page_token: string;
}

export interface Paged<T extends Page> {
  query: UseInfiniteQueryResult<InfiniteData<T>>;
  items: T['items'];
}

/** How often to read what changes without an event, such as change requests and alerts. A hidden tab reads nothing. */
export const POLL_MS = 5000;

/** A list that grows page by page. With `keep`, the previous list stays while another filter is read. */
export function usePaged<T extends Page>(
  call: ApiRequest<T> | undefined,
  { keep, pollMs }: { keep?: boolean; pollMs?: number } = {},
): Paged<T> {
  const query = useInfiniteQuery({
    queryKey: [call?.url, 'pages'],
    queryFn: async ({ pageParam }) => (await send(withQuery(call as ApiRequest<T>, { page_token: pageParam }))).body,
    initialPageParam: '',
    getNextPageParam: (last: T) => last.next_page_token || undefined,
    placeholderData: keep ? keepPreviousData : undefined,
    refetchInterval: polling(pollMs),
    enabled: call !== undefined,
  });
  const items = query.data?.pages.flatMap((page) => page.items) ?? [];
  // The server ends a page at its limit of work. "Show more" goes on until it has something to show.
  const { data, hasNextPage, isFetching, error, fetchNextPage } = query;
  const goesOn = items.length > 0 && data?.pages.at(-1)?.items.length === 0 && hasNextPage && !isFetching && !error;
  useEffect(() => {
    if (goesOn) void fetchNextPage();
  }, [goesOn, data, fetchNextPage]);
  return { query, items };
}

/** Whether a list has an item of this name, or may have it on a page that is not read yet. */
export function mayHave<T extends Page & { items: { name: string }[] }>(list: Paged<T>, name: string): boolean {
  const items: { name: string }[] = list.items;
  return name !== '' && (list.query.hasNextPage || items.some((item) => item.name === name));
}

/** The pages of a list, one after the other. */
export async function* pagesOf<T extends Page>(call: ApiRequest<T>): AsyncGenerator<Reply<T>> {
  let token = '';
  do {
    const page = await send(withQuery(call, { page_token: token }));
    yield page;
    token = page.body.next_page_token;
  } while (token);
}

/** The query for a whole list. */
export function allOf<T extends Page>(
  call: ApiRequest<T> | undefined,
): { queryKey: unknown[]; queryFn: () => Promise<T['items']> } {
  const queryFn = async (): Promise<T['items']> => {
    const items = [];
    for await (const page of pagesOf(call as ApiRequest<T>)) items.push(...page.body.items);
    return items;
  };
  return { queryKey: [call?.url, 'all'], queryFn };
}

/** A whole list. */
export function useAll<T extends Page>(call: ApiRequest<T> | undefined, pollMs?: number): UseQueryResult<T['items']> {
  return useQuery({
    ...allOf(call),
    enabled: call !== undefined,
    refetchInterval: polling(pollMs),
  });
}

/** Nothing, if the config does not exist. */
export function unlessMissing(error: unknown): undefined {
  if (hasCode(error, 'config_not_found')) return undefined;
  throw error;
}

export function useProjects(): UseQueryResult<Schemas['Project'][]> {
  return useAll(request('get', '/projects', { query: { page_size: 1000 } }));
}

export function useEnvironmentList(project = ''): UseQueryResult<Schemas['Environment'][]> {
  const call = request('get', '/projects/{project}/environments', { path: { project }, query: { page_size: 1000 } });
  return useAll(project ? call : undefined);
}

/** The environments in the order of the matrix. */
export function useEnvironments(project: string): Schemas['Environment'][] {
  const all = useEnvironmentList(project);
  return (all.data ?? []).toSorted((a, b) => Number(!a.abstract) - Number(!b.abstract) || a.revision - b.revision);
}

export function usePolicies(project: string | undefined): UseQueryResult<Schemas['Policy'][]> {
  return useAll(project ? request('get', '/projects/{project}/policies', { path: { project } }) : undefined, POLL_MS);
}

/** The environments whose policy is automatic and demands no approval. It is a hint: the server judges each change. */
export function useAutomaticEnvironments(project: string | undefined): string[] {
  const policies = usePolicies(project).data ?? [];
  return policies
    .filter(({ automatic, approvals }) => automatic && approvals === 0)
    .map(({ environment }) => environment);
}

/** The requests of a project that are open or rolling, and the ends of its temporary changes. */
export function useOpenRequests(project = ''): UseQueryResult<Schemas['ChangeRequest'][]> {
  const call = request('get', '/projects/{project}/changes', { path: { project }, query: { state: 'open' } });
  return useAll(project ? call : undefined, POLL_MS);
}

/** A list of the requests of all projects has at most so many, and does not say whether more exist. */
export const INBOX_MAX = 200;

/** The open change requests of all projects that wait for the user's approval. */
export function useInbox(): UseQueryResult<Reply<Schemas['ChangeRequestList']>> {
  return useRead(useActor().startsWith('user:') ? request('get', '/changes') : undefined, POLL_MS);
}

/** The user's own requests in all projects that can be applied now, and that do not start by themselves. */
export function useReadyRequests(): UseQueryResult<Reply<Schemas['ChangeRequestList']>> {
  const call = request('get', '/changes', { query: { select: 'to_apply' } });
  return useRead(useActor().startsWith('user:') ? call : undefined, POLL_MS);
}

/** The user's own requests of the last week in all projects that were rejected or are stale, and were not repeated. */
export function useStoppedRequests(): UseQueryResult<Reply<Schemas['ChangeRequestList']>> {
  const call = request('get', '/changes', { query: { select: 'stopped' } });
  return useRead(useActor().startsWith('user:') ? call : undefined, POLL_MS);
}

/** The proposals of the user's own assistants in all projects that wait for a confirmation. */
export function useProposals(): UseQueryResult<Reply<Schemas['ChangeRequestList']>> {
  const call = request('get', '/changes', { query: { select: 'to_confirm' } });
  return useRead(useActor().startsWith('user:') ? call : undefined, POLL_MS);
}

export type Permission = NonNullable<Schemas['NewApiKey']['permissions']>[number];
/**
 * Why the caller may not use a permission; nothing if the caller may. The permissions for keys, members, enrolment and
 * webhooks still remove things in a suspended project, so a button that adds or changes one passes `'change'`.
 */
export type Refusals = (permission: Permission, use?: 'change') => string | undefined;

export const CHECKING = 'Checking your rights…';

/** Sends no request: the notice above the pages of a project keeps this entry of the cache current. */
function useIsSuspended(project = ''): boolean {
  const call = request('get', '/projects/{project}', { path: { project } });
  return !!useQuery({ queryKey: [call.url], queryFn: () => send(call), enabled: false }).data?.body.suspension;
}

export function useRefusals(target: Target = {}): Refusals {
  const call = request('get', '/auth/actions', { query: target });
  const isSuspended = useIsSuspended(target.project);
  const grants = use(AcrossProjects);
  // The server's answer changes when a suspension begins or ends.
  const actions = useQuery({
    queryKey: isSuspended ? [call.url, 'suspended'] : [call.url],
    queryFn: () => send(call),
    enabled: !grants,
  });
  return (permission, purpose) => {
    if (grants) return refusalBy(grants, permission, target);
    if (isSuspended && (purpose === 'change' || permission === 'platform:quota:write'))
      return 'The project is suspended.';
    // If the check fails, the action itself shows what the server says.
    if (!actions.data) return actions.isError ? undefined : CHECKING;
    return actions.data.body.items.find((action) => action.permission === permission)?.reason ?? undefined;
  };
}

type Proposable = 'config:document:write' | 'config:document:delete' | 'config:schema:write';

/** Refusals of the changes for which the right to propose is enough. */
export function useReviewRefusals(target: Target): (permission: Proposable) => string | undefined {
  const refusals = useRefusals(target);
  return (permission) => refusals('change:request:propose') && refusals(permission);
}

/** The caller's roles in a project, or the caller's API key. */
export function useGrants(project: string): Grant[] {
  const session = useSession();
  const caller = session.kind === 'open' ? session.caller : undefined;
  return (caller ? grantsOf(caller) : []).filter((grant) => grant.project === project);
}

/** Why the caller may change no config of a project or environment. Writers of only some keys find out for each one. */
export function useWriteRefusal(project: string, environment?: string): string | undefined {
  const grants = useGrants(project);
  const refusal = useReviewRefusals({ project, environment })('config:document:write');
  const isPartial = grants.some(
    (grant) =>
      grant.permissions.some((one) => one === 'config:document:write' || one === 'change:request:propose') &&
      (environment
        ? grant.key_prefixes && (grant.environments?.includes(environment) ?? true)
        : (grant.key_prefixes ?? grant.environments)),
  );
  return isPartial ? undefined : refusal;
}
