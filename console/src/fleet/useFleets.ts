// The counts of the instances in several environments, with one request for each.
import { useQueries } from '@tanstack/react-query';
import { POLL_MS, polling } from '../api/queries';
import { CONFIG, request } from '../api/request';
import { send } from '../api/session';
import { tiedKeys } from './blame';
import { rejectionsOf, type ByKey, type Rejection } from './readers';

export const INSTANCES = '/projects/{project}/environments/{environment}/instances';
/** An instance reports at most so many rejected configs. */
const DOCUMENTS_MAX = 16;

export interface FleetCounts {
  environment: string;
  counts?: ByKey;
  rejections: Rejection[];
  /** Why the counts are missing, old or incomplete. */
  gap?: string;
  isLoading: boolean;
}

export function useFleets(project: string, environments: string[]): FleetCounts[] {
  const queries = environments.map((environment) => {
    const call = request('get', INSTANCES, { path: { project, environment }, query: { by_key: true, page_size: 1 } });
    return {
      queryKey: [call.url],
      queryFn: () => send(call),
      refetchInterval: polling(POLL_MS),
    };
  });
  const fleets = useQueries({ queries });
  const tied = environments.flatMap((environment, at) =>
    tiedKeys(fleets[at]?.data?.body.by_key?.rejections ?? [])
      .slice(0, DOCUMENTS_MAX)
      .map((key) => ({ project, environment, key })),
  );
  const texts = useQueries({
    queries: tied.map((path) => {
      const call = request('get', CONFIG, { path });
      return { queryKey: [call.url, 'text'], queryFn: async () => (await send(call)).raw('content') ?? 'null' };
    }),
  });
  return fleets.map(({ data, error, isLoading }, at) => {
    const environment = environments[at] ?? '';
    const counts = data?.body.by_key;
    const gaps = [
      error?.message,
      data && !counts && 'This server does not count them by key.',
      data?.body.complete === false && 'This node has just started, or does not hear from another node.',
      counts?.truncated && 'They read more keys than the server counts.',
    ];
    const gap = gaps.find(Boolean) || undefined;
    const documents = new Map(
      tied.flatMap((place, index) =>
        place.environment === environment ? [[place.key, texts[index]?.data] as const] : [],
      ),
    );
    return { environment, counts, rejections: rejectionsOf(environment, counts, documents), gap, isLoading };
  });
}
