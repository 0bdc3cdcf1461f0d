// Finds the flags of an environment, own and inherited. Only the documents of flags are read.
import { keepPreviousData, useQuery, type UseQueryResult } from '@tanstack/react-query';
import { CHECKING, pagesOf, useGrants, useRefusals } from '../api/queries';
import { request } from '../api/request';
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
async function* boundKeys({ project, prefix }: Selection): AsyncGenerator<string[]> {
  const [path, keys] = [{ project, schema: FLAG_SCHEMA.name }, new Set<string>()];
  const call = request('get', '/projects/{project}/schemas/{schema}/configs', { path, query: { page_size: 1000 } });
  for await (const page of pagesOf(call)) for (const { key } of page.body.items) keys.add(key);
  yield [...keys].filter((key) => key.startsWith(prefix)).sort();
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

export interface FlagList {
  flags: Layer[];
  hasMore: boolean;
}

async function readFlags(selection: Selection, keys: AsyncGenerator<string[]>, count: number): Promise<FlagList> {
  const flags: Layer[] = [];
  for await (const some of keys) {
    for (let first = 0; first < some.length; first += KEYS_MAX) {
      const query = { key: some.slice(first, first + KEYS_MAX), include: 'content' };
      for await (const page of pagesOf(request('get', CONFIGS, { path: selection, query }))) {
        for (const [at, meta] of page.body.items.entries()) {
          if (!isBuiltIn(meta.schema)) continue;
          if (flags.length === count) return { flags, hasMore: true };
          flags.push({ meta: { ...meta, content: undefined }, text: page.raw('items', at, 'content') ?? 'null' });
        }
      }
    }
  }
  return { flags, hasMore: false };
}

/** The first `count` flags, sorted by key. */
export function useFlags(selection: Selection, count: number): UseQueryResult<FlagList> {
  const refusals = useRefusals({ project: selection.project });
  const limit = refusals('config:document:read') ?? refusals('config:schema:read');
  const scope = useGrants(selection.project)
    .filter(({ permissions }) => permissions.includes('config:document:read'))
    .filter(({ environments }) => environments?.includes(selection.environment) ?? true)
    .flatMap(({ key_prefixes }) => key_prefixes ?? ['']);
  // Without a grant, the server's refusal says why.
  const keys = (): AsyncGenerator<string[]> =>
    limit ? scannedKeys(selection, scope.length > 0 ? scope : ['']) : boundKeys(selection);
  return useQuery({
    queryKey: [request('get', CONFIGS, { path: selection }).url, 'flags', selection.prefix, count],
    queryFn: () => readFlags(selection, keys(), count),
    placeholderData: keepPreviousData,
    enabled: limit !== CHECKING,
  });
}
