import { expect, test } from 'vitest';
import { stopCountdown } from './countdown';

const NOW = Date.parse('2020-01-01T00:00:00Z');
const deadline_at = '2020-01-01T00:10:00Z';

test.each(['waiting', 'baking', 'manual', 'paused'])('a possible abort hides the deadline in the phase %s', (phase) => {
  const times = { phase, deadline_at, earliest_abort_at: '2020-01-01T00:00:09.500Z' };
  expect(stopCountdown(times, 'abort', NOW)).toBe('may abort in 10s');
  expect(stopCountdown(times, 'undo the change', NOW + 20_000)).toBe('may undo the change at any moment');
});

test('without a suspected failure, the deadline of a wait is a timeout', () => {
  expect(stopCountdown({ phase: 'waiting', deadline_at }, 'abort', NOW)).toBe('times out in 10m');
  expect(stopCountdown({ phase: 'baking', deadline_at }, 'abort', NOW)).toBeUndefined();
  expect(stopCountdown({ phase: 'paused' }, 'abort', NOW)).toBeUndefined();
});
