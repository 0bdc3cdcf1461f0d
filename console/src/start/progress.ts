// How far a project is on its way to a running application and a first rollout, as the server knows it.
import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { useEnvironments, type Permission } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { CHANGE, pathOf, type ChangeRequest } from '../changes/change';
import { DEFAULT } from './layout';

export const STEPS = {
  environments: { title: 'Choose the environments', needs: 'project:environment:write' },
  config: { title: 'Write a first config', needs: 'config:document:write' },
  key: { title: 'Create an API key', needs: 'project:key:write' },
  connect: { title: 'Connect your application', needs: 'project:key:write' },
  change: { title: 'Change a config in stages', needs: 'config:document:write' },
} satisfies Record<string, { title: string; needs: Permission }>;

export type Step = keyof typeof STEPS;

export interface Reporting {
  environment: string;
  counts: Schemas['InstanceCounts'];
  /** The id of one of its instances. */
  first: string;
}

/**
 * The newest request whose stages have reached instances. A rollout that has skipped them may have a guard too, and a list
 * does not show the difference.
 */
export function useStagedRequest(changes: ChangeRequest[]): ChangeRequest | undefined {
  const candidates = changes.filter(({ state, guard }) => state === 'aborted' || guard);
  const find = async (): Promise<number | null> => {
    for (const change of candidates) {
      const { body } = await send(request('get', CHANGE, { path: pathOf(change), query: { brief: true } }));
      if (!body.rollout?.skipped_bakes) return change.id;
    }
    return null;
  };
  const { data } = useQuery({
    queryKey: ['staged request', candidates.map(pathOf)],
    queryFn: find,
    placeholderData: keepPreviousData,
  });
  return candidates.find(({ id }) => id === data);
}

/** One environment is enough once there is a config, and an instance may have enrolled without an API key. */
export function doneSteps(
  environments: Schemas['Environment'][],
  usage: Schemas['Project']['usage'],
  reporting: Reporting[],
  hasRolledOut: boolean,
): Record<Step, boolean> {
  const config = !!usage?.documents;
  const connect = reporting.length > 0;
  return {
    environments: config || environments.some((one) => one.name !== DEFAULT && !one.abstract),
    config,
    key: connect || !!usage?.api_keys,
    connect,
    change: hasRolledOut,
  };
}

export function nextStep(done: Record<Step, boolean>): Step | undefined {
  return (Object.keys(STEPS) as Step[]).find((step) => !done[step]);
}

/** A reading takes one request for each environment, so a project with many is read less often. */
const POLL_MS_EACH = 700;
const POLL_MS_MIN = 2000;

/** The environments that have instances. A failure ends the polling. */
export function useReporting(project: string, mode: 'off' | 'once' | 'poll'): UseQueryResult<Reporting[]> {
  const names = useEnvironments(project).flatMap(({ name, abstract }) => (abstract ? [] : [name]));
  const read = async (environment: string): Promise<Reporting[]> => {
    const call = request('get', '/projects/{project}/environments/{environment}/instances', {
      path: { project, environment },
      query: { page_size: 1 },
    });
    const { items, counts } = (await send(call)).body;
    return items.map(({ id }) => ({ environment, counts, first: id }));
  };
  return useQuery({
    // Not a URL, so that the project's events do not repeat all these requests.
    queryKey: ['reporting', project, names],
    queryFn: async () => (await Promise.all(names.map(read))).flat(),
    enabled: mode !== 'off',
    refetchInterval: ({ state }) =>
      mode === 'poll' && !state.error && Math.max(POLL_MS_MIN, names.length * POLL_MS_EACH),
  });
}
