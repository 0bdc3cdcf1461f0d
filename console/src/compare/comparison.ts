// Reads all differences of two environments. A patch has only new values, so both directions are read at one revision.
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { pagesOf } from '../api/queries';
import { request, withQuery, type ApiRequest, type Schemas } from '../api/request';
import { valuesOf, type Patch, type ValueDifference } from './values';

export interface Sides extends Record<'project' | 'from' | 'to', string> {
  prefix: string;
}

export interface DifferingConfig {
  /** Its `from` is the target, and its `to` the source. */
  item: Schemas['ConfigDifference'];
  values: ValueDifference[];
}

/** Only a layer of the source can be promoted. */
export const isPromotable = ({ item }: DifferingConfig): boolean => (item.to?.version ?? 0) > 0;

/** The target is on the left, so that a green line is what the source would bring. */
export function compareCall({ project, from, to, prefix }: Sides): ApiRequest<Schemas['DifferenceList']> {
  return request('get', '/projects/{project}/compare', {
    path: { project },
    query: { from: to, to: from, prefix: [prefix] },
  });
}

interface Direction {
  items: Schemas['ConfigDifference'][];
  /** By key, for the configs that the source has. */
  patches: Map<string, Patch>;
  revision?: number;
}

async function readDirection(sides: Sides, revision?: number): Promise<Direction> {
  const direction: Direction = { items: [], patches: new Map() };
  for await (const page of pagesOf(withQuery(compareCall(sides), { page_size: 1000, revision }))) {
    direction.revision ??= page.revision;
    for (const [at, item] of page.body.items.entries()) {
      const valueAt = (step: number): string | undefined => page.raw('items', at, 'patch', step, 'value');
      direction.items.push(item);
      if (item.to) direction.patches.set(item.key, new Map(item.patch.map(({ path }, step) => [path, valueAt(step)])));
    }
  }
  return direction;
}

/** Those that can be promoted come first. */
export function useComparison(sides: Sides): UseQueryResult<DifferingConfig[]> {
  const queryFn = async (): Promise<DifferingConfig[]> => {
    const { items, patches, revision } = await readDirection(sides);
    const swapped = { ...sides, from: sides.to, to: sides.from };
    const back = items.some((item) => item.from) ? await readDirection(swapped, revision) : undefined;
    return items
      .map((item) => ({ item, values: valuesOf(back?.patches.get(item.key), patches.get(item.key)) }))
      .toSorted((a, b) => Number(isPromotable(b)) - Number(isPromotable(a)));
  };
  return useQuery({ queryKey: [compareCall(sides).url, 'values'], queryFn });
}
