// Finds the flags or the segments of environments, own and inherited. No other document is read.
import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { CHECKING, pagesOf, useGrants, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { hasCode } from '../api/transport';
import type { Layer } from '../config/source';
import { isBoundTo } from '../schemas/builtIn';
import { withoutCopies } from './references';

export const CONFIGS = '/projects/{project}/environments/{environment}/configs';
/** The keys of one request, whose URL has to pass proxies. */
export const KEYS_MAX = 25;

interface Selection {
  schema: Schemas['SchemaRef'];
  project: string;
  environment: string;
  prefix: string;
}

/** The keys that are bound to a schema in any environment, from the server's index of bindings. */
export async function readBoundKeys(project: string, schema: string, prefix: string): Promise<string[]> {
  const path = { project, schema };
  const keys = new Set<string>();
  const call = request('get', '/projects/{project}/schemas/{schema}/configs', { path, query: { page_size: 1000 } });
  for await (const page of pagesOf(call)) for (const { key } of page.body.items) keys.add(key);
  return [...keys].filter((key) => key.startsWith(prefix)).sort();
}

/** The bound keys, from the list of configs without documents. It also finds those of a base that one may not read. */
async function* scannedKeys({ schema, prefix, ...path }: Selection, scope: string[]): AsyncGenerator<string[]> {
  // The server refuses a prefix that reaches beyond the caller's scope.
  const prefixes = scope.some((one) => prefix.startsWith(one))
    ? [prefix]
    : scope.filter((one) => one.startsWith(prefix));
  if (prefixes.length === 0) return;
  for await (const page of pagesOf(request('get', CONFIGS, { path, query: { prefix: prefixes, page_size: 1000 } }))) {
    yield page.body.items.filter((one) => isBoundTo(schema, one.schema)).map(({ key }) => key);
  }
}

/**
 * The first `count` configs of an environment, by key. Flags lack their copies of segments, which no list shows. A copy
 * can have thousands of users, and each cell would parse it many times.
 */
export async function readConfigs(
  { schema, ...path }: Selection,
  keys: AsyncIterable<string[]> | string[][],
  count: number,
): Promise<Map<string, Layer>> {
  const configs = new Map<string, Layer>();
  for await (const some of keys) {
    for (let first = 0; first < some.length; first += KEYS_MAX) {
      const query = { key: some.slice(first, first + KEYS_MAX), include: 'content' };
      for await (const page of pagesOf(request('get', CONFIGS, { path, query }))) {
        for (const [at, meta] of page.body.items.entries()) {
          if (!isBoundTo(schema, meta.schema)) continue;
          const text = withoutCopies(page.raw('items', at, 'content') ?? 'null');
          configs.set(meta.key, { meta: { ...meta, content: undefined }, text });
          if (configs.size === count) return configs;
        }
      }
    }
  }
  return configs;
}

export interface BoundColumn {
  environment: string;
  configs: Map<string, Layer>;
  /** The prefixes of the keys that the caller may read. */
  scope: string[];
  /** Why the environment could not be read, other than for a lack of rights. */
  error?: Error;
}

export interface BoundList {
  keys: string[];
  columns: BoundColumn[];
  hasMore: boolean;
}

interface Filter {
  project: string;
  /** The environments. */
  names: string[];
  prefix: string;
  count: number;
}

/** The first `count` configs with a built-in schema in these environments, sorted by key. */
export function useBoundConfigs(
  schema: Schemas['SchemaRef'],
  { project, names, prefix, count }: Filter,
): UseQueryResult<BoundList> {
  const refusals = useRefusals({ project });
  const limit = refusals('config:document:read') ?? refusals('config:schema:read');
  const grants = useGrants(project).filter(({ permissions }) => permissions.includes('config:document:read'));
  const readColumn = async (environment: string, bound?: string[]): Promise<BoundColumn> => {
    const own = grants.filter(({ environments }) => environments?.includes(environment) ?? true);
    // Without any grant, the server decides.
    const scope = bound || grants.length === 0 ? [''] : own.flatMap(({ key_prefixes }) => key_prefixes ?? ['']);
    const selection = { schema, project, environment, prefix };
    try {
      const configs = await readConfigs(selection, bound ? [bound] : scannedKeys(selection, scope), count + 1);
      return { environment, scope, configs };
    } catch (error) {
      const failure = hasCode(error, 'forbidden') ? undefined : (error as Error);
      return { environment, scope: [], configs: new Map(), error: failure };
    }
  };
  const queryFn = async (): Promise<BoundList> => {
    const bound = limit ? undefined : await readBoundKeys(project, schema.name, prefix);
    const columns = await Promise.all(names.map((name) => readColumn(name, bound)));
    const keys = [...new Set(columns.flatMap(({ configs }) => [...configs.keys()]))].sort();
    return { keys: keys.slice(0, count), columns, hasMore: keys.length > count };
  };
  return useQuery({
    queryKey: [`/projects/${project}/environments`, schema.name, names, prefix, count],
    queryFn,
    placeholderData: keepPreviousData,
    enabled: limit !== CHECKING,
  });
}
