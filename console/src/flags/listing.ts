// Finds the flags of environments, own and inherited. Only the documents of flags are read.
import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { CHECKING, pagesOf, useGrants, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { hasCode } from '../api/transport';
import type { Layer } from '../config/source';
import { FLAG_SCHEMA, isBuiltIn } from '../schemas/builtIn';

const CONFIGS = '/projects/{project}/environments/{environment}/configs';
/** The keys of one request, whose URL has to pass proxies. */
const KEYS_MAX = 25;

interface Selection {
  project: string;
  environment: string;
  prefix: string;
}

/** The keys that are flags in any environment, from the server's index of bindings. */
async function readBoundKeys(project: string, prefix: string): Promise<string[]> {
  const path = { project, schema: FLAG_SCHEMA.name };
  const keys = new Set<string>();
  const call = request('get', '/projects/{project}/schemas/{schema}/configs', { path, query: { page_size: 1000 } });
  for await (const page of pagesOf(call)) for (const { key } of page.body.items) keys.add(key);
  return [...keys].filter((key) => key.startsWith(prefix)).sort();
}

/** The keys of flags, from the list of configs without documents. It also finds those of a base that one may not read. */
async function* scannedKeys({ prefix, ...path }: Selection, scope: string[]): AsyncGenerator<string[]> {
  // The server refuses a prefix that reaches beyond the caller's scope.
  const prefixes = scope.some((one) => prefix.startsWith(one))
    ? [prefix]
    : scope.filter((one) => one.startsWith(prefix));
  if (prefixes.length === 0) return;
  for await (const page of pagesOf(request('get', CONFIGS, { path, query: { prefix: prefixes, page_size: 1000 } }))) {
    yield page.body.items.filter(({ schema }) => isBuiltIn(schema)).map(({ key }) => key);
  }
}

/** The first `count` flags of an environment, by key. */
async function readFlags(
  path: Selection,
  keys: AsyncIterable<string[]> | string[][],
  count: number,
): Promise<Map<string, Layer>> {
  const flags = new Map<string, Layer>();
  for await (const some of keys) {
    for (let first = 0; first < some.length; first += KEYS_MAX) {
      const query = { key: some.slice(first, first + KEYS_MAX), include: 'content' };
      for await (const page of pagesOf(request('get', CONFIGS, { path, query }))) {
        for (const [at, meta] of page.body.items.entries()) {
          if (!isBuiltIn(meta.schema)) continue;
          const text = page.raw('items', at, 'content') ?? 'null';
          flags.set(meta.key, { meta: { ...meta, content: undefined }, text });
          if (flags.size === count) return flags;
        }
      }
    }
  }
  return flags;
}

export interface FlagColumn {
  environment: string;
  flags: Map<string, Layer>;
  /** The prefixes of the keys that the caller may read. */
  scope: string[];
  /** Why the environment could not be read, other than for a lack of rights. */
  error?: Error;
}

export interface FlagList {
  keys: string[];
  columns: FlagColumn[];
  hasMore: boolean;
}

/** The first `count` flags of these environments, sorted by key. */
export function useFlags(project: string, names: string[], prefix: string, count: number): UseQueryResult<FlagList> {
  const refusals = useRefusals({ project });
  const limit = refusals('config:document:read') ?? refusals('config:schema:read');
  const grants = useGrants(project).filter(({ permissions }) => permissions.includes('config:document:read'));
  const readColumn = async (environment: string, bound?: string[]): Promise<FlagColumn> => {
    const own = grants.filter(({ environments }) => environments?.includes(environment) ?? true);
    // Without any grant, the server decides.
    const scope = bound || grants.length === 0 ? [''] : own.flatMap(({ key_prefixes }) => key_prefixes ?? ['']);
    const selection = { project, environment, prefix };
    try {
      const flags = await readFlags(selection, bound ? [bound] : scannedKeys(selection, scope), count + 1);
      return { environment, scope, flags };
    } catch (error) {
      const failure = hasCode(error, 'forbidden') ? undefined : (error as Error);
      return { environment, scope: [], flags: new Map(), error: failure };
    }
  };
  const queryFn = async (): Promise<FlagList> => {
    const bound = limit ? undefined : await readBoundKeys(project, prefix);
    const columns = await Promise.all(names.map((name) => readColumn(name, bound)));
    const keys = [...new Set(columns.flatMap(({ flags }) => [...flags.keys()]))].sort();
    return { keys: keys.slice(0, count), columns, hasMore: keys.length > count };
  };
  return useQuery({
    queryKey: [`/projects/${project}/environments`, 'flags', names, prefix, count],
    queryFn,
    placeholderData: keepPreviousData,
    enabled: limit !== CHECKING,
  });
}
