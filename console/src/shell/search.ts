// The search of the palette: reads the matches, and turns them into rows.
import { pagesOf } from '../api/queries';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';
import { masked } from '../json/secret';
import { isProduction } from '../ui/format';

/** The most configs that are listed of the current project, and of all others. */
const CONFIGS_MAX = 200;
const MATCHES_MAX = 5;

type Item = Schemas['ProjectSearchItem'];

export interface SearchResult {
  items: Item[];
  /** Whether more configs match. */
  isCut: boolean;
}

async function collect(pages: AsyncIterable<Item[]>, signal: AbortSignal): Promise<SearchResult> {
  const items: Item[] = [];
  for await (const page of pages) {
    signal.throwIfAborted();
    items.push(...page);
    if (items.length > CONFIGS_MAX) break;
  }
  return { items: items.slice(0, CONFIGS_MAX), isCut: items.length > CONFIGS_MAX };
}

/** The current project has its own search, so that the matches of others never displace its own. */
export function searchProject(project: string, q: string, signal: AbortSignal): Promise<SearchResult> {
  async function* pages(): AsyncGenerator<Item[]> {
    const query = { q, page_size: CONFIGS_MAX + 1 };
    for await (const { body } of pagesOf(request('get', '/projects/{project}/search', { path: { project }, query })))
      yield body.items.map((item) => ({ ...item, project }));
  }
  return collect(pages(), signal).catch((error: unknown) =>
    hasCode(error, 'forbidden', 'project_not_found') ? { items: [], isCut: false } : Promise.reject(error),
  );
}

export function searchOthers(current: string | undefined, q: string, signal: AbortSignal): Promise<SearchResult> {
  async function* pages(): AsyncGenerator<Item[]> {
    for await (const { body } of pagesOf(request('get', '/search', { query: { q, page_size: CONFIGS_MAX + 1 } })))
      yield body.items.filter(({ project }) => project !== current);
  }
  return collect(pages(), signal);
}

export interface MatchRow {
  place: ConfigPlace;
  environments: string[];
  pointer?: string;
  /** The line of a text, from 1. */
  line?: number;
  text: string;
}

/** The rows of one config: its key if that matches, its first matches, and the number of the others. */
export function rowsOf({ project, key, key_matches, environments, matches, more }: Item): MatchRow[] {
  const row = (names: string[], text: string, pointer?: string): MatchRow => ({
    place: { project, environment: names.find(isProduction) ?? names.at(-1) ?? '', key },
    environments: names,
    pointer,
    text,
  });
  const rest = matches.slice(MATCHES_MAX);
  const restIn = environments.filter((name) => more || rest.some((match) => match.environments.includes(name)));
  const count = `${rest.length}${more ? '+' : ''} more ${rest.length === 1 && !more ? 'match' : 'matches'}`;
  return [
    ...(key_matches ? [row(environments, '')] : []),
    ...matches.slice(0, MATCHES_MAX).map(({ environments: names, pointer, line, preview }) => ({
      ...row(names, `${pointer} ${line ? `line ${line}: ` : ''}${masked(preview)}`, pointer),
      line,
    })),
    ...(rest.length > 0 ? [row(restIn, `and ${count} in this config`)] : []),
  ];
}

/** Where the value of a row is set, which may be a base. If the server cannot tell, it is a place that gets the value. */
export async function originOf({ place, environments, pointer }: MatchRow): Promise<ConfigPlace> {
  if (pointer === undefined || environments.length < 2) return place;
  const blame = await send(request('get', `${CONFIG}/blame`, { path: place, query: { pointer } })).catch(
    () => undefined,
  );
  const [owner = '', ...others] = new Set(blame?.body.values.map(({ environment }) => environment));
  return others.length === 0 && environments.includes(owner) ? { ...place, environment: owner } : place;
}
