import { expect, test } from 'vitest';
import { NEWEST, positionAfter, readPage, type FeedPage, type FeedQuery, type Position } from './feed';
import { foldRuns, type Change } from './runs';

type Item = Change & { id: number; hasValues?: boolean };

/** Reads a feed with runs of these lengths, from a server whose pages end after `pageMax` changes. */
async function readAll(runs: number[], pageMax = Infinity): Promise<{ all: Item[]; items: Item[] }> {
  const all = runs
    .flatMap((length, run) => Array.from({ length }, () => `user:${run}`))
    .map((created_by, id) => ({ id, project: 'shop', created_by, created_at: '2027-01-31T12:00:00Z' }));
  const read = ({ page_token, page_size, include }: FeedQuery): Promise<FeedPage<Item>> => {
    const end = Number(page_token) + Math.min(page_size, pageMax);
    const items = all.slice(Number(page_token), end).map((one) => ({ ...one, hasValues: include === 'values' }));
    return Promise.resolve({ items, next_page_token: end < all.length ? String(end) : '' });
  };
  const pages = [];
  for (let at: Position | undefined = NEWEST; at; at = positionAfter(pages)) pages.push(await readPage(read, at));
  return { all, items: pages.flatMap(({ items }) => items) };
}

test.each([
  [[3]],
  [[20, 1]],
  [[21, 1]],
  [[18, 4, 1]],
  [[18, 30, 2, 1, 40]],
  [[1020, 3]],
  [[2500, 2500, 1]],
  [[25, 25, 25]],
])('the runs %j are read once, and every shown change has its values', async (runs) => {
  for (const pageMax of [Infinity, 7]) {
    const { all, items } = await readAll(runs, pageMax);
    expect(items.map(({ id }) => id)).toEqual(all.map(({ id }) => id));
    expect(foldRuns(items).filter(({ change }) => !change.hasValues)).toEqual([]);
  }
});

test('a long run is read without its values', async () => {
  const { items } = await readAll([2500, 1]);
  expect(items.filter(({ hasValues }) => hasValues)).toHaveLength(21);
});
