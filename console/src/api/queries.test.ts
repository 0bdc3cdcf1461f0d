import { QueryObserver } from '@tanstack/react-query';
import { expect, test, vi } from 'vitest';
import { cache, reload } from './queries';

// These modules need a browser.
vi.mock('./session', () => ({}));
vi.mock('./transport', () => ({}));

test('a change during the first reading of a page is shown', async () => {
  let stored = 'old';
  const page = new QueryObserver(cache, { queryKey: ['/config'], queryFn: () => Promise.resolve(stored) });
  const leave = page.subscribe(() => undefined);
  stored = 'new';
  await reload();
  expect(page.getCurrentResult().data).toBe('new');
  leave();
});
