// Reads the feed for Home. The values of a change cost the server several times as much as the change itself, so the
// folded part of a run is read without them.
import { foldRuns, restOfRun, type Change } from './runs';

const PAGE_SIZE = 20;
/** The size of a page that begins within a folded run. */
const RUN_PAGE_SIZE = 1000;

export interface FeedQuery {
  page_token: string;
  page_size: number;
  include?: 'values';
}

export interface FeedPage<T> {
  items: T[];
  next_page_token: string;
}

export interface Position {
  token: string;
  /** The change before the position, if it is in the folded part of a run. */
  folded?: Change;
}

export const NEWEST: Position = { token: '' };

/** Nothing, at the end of the feed. */
export function positionAfter(pages: FeedPage<Change>[]): Position | undefined {
  const token = pages.at(-1)?.next_page_token;
  const changes = pages.flatMap(({ items }) => items);
  return token ? { token, folded: foldRuns(changes).at(-1)?.folded ? changes.at(-1) : undefined } : undefined;
}

/** The changes at a position. Every change that is not folded has its values. */
export async function readPage<T extends Change>(
  read: (query: FeedQuery) => Promise<FeedPage<T>>,
  { token, folded }: Position,
): Promise<FeedPage<T>> {
  const readShown = (page_token: string): Promise<FeedPage<T>> =>
    read({ page_token, page_size: PAGE_SIZE, include: 'values' });
  if (!folded) return readShown(token);
  const page = await read({ page_token: token, page_size: RUN_PAGE_SIZE });
  const rest = restOfRun(folded, page.items);
  if (rest === page.items.length) return page;
  if (rest === 0) return readShown(token);
  // Only a page that ends with the run gives the token of what follows it.
  const run = await read({ page_token: token, page_size: rest });
  const after = await readShown(run.next_page_token);
  return { ...after, items: [...run.items, ...after.items] };
}
