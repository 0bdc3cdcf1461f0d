import { expect, test } from 'vitest';
import type { ChangeRequest } from './change';
import { progressOf } from './progress';

const SKIPPED = { skipped_bakes: true } as ChangeRequest['rollout'];

test.each<[Partial<ChangeRequest>, string]>([
  [{}, 'The change is proposed as #7.'],
  [{ starts_by_itself: true }, 'The change is proposed as #7. It starts by itself once it is ready.'],
  [{ starts_by_itself: true, ready: true, waits_for: 5 }, '#7 is queued behind #5, and starts by itself.'],
  [{ starts_by_itself: true, not_before: '2030-06-15T12:00:00Z' }, 'The change is scheduled as #7 for '],
  [{ state: 'rolling' }, 'The rollout of #7 has started.'],
  [{ state: 'applied' }, '#7 is applied.'],
  [{ state: 'applied', guard: { state: 'waiting', ends_at: '' } }, '#7 is applied. Only a restart tests it.'],
  [{ state: 'applied', rollout: SKIPPED }, 'No instance reads it'],
  [{ state: 'applied', rollout: SKIPPED, guard: { state: 'watching', ends_at: '' } }, 'only an alarm can undo it'],
  [{ state: 'aborted' }, '#7 is aborted.'],
  [{ state: 'withdrawn', stale: true }, '#7 is stale.'],
])('%o is confirmed with "%s"', (more, text) => {
  expect(progressOf({ id: 7, state: 'open', ...more } as ChangeRequest)).toContain(text);
});
