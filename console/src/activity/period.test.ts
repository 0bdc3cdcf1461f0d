import { expect, test, vi } from 'vitest';
import { period } from './period';

test('a period has both of its days, also when the clocks change', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  expect(period('2026-03-29', '2026-03-29')).toEqual({
    from: '2026-03-28T23:00:00.000Z',
    until: '2026-03-29T22:00:00.000Z',
  });
  expect(period('', '')).toEqual({});
  vi.unstubAllEnvs();
});

test('a wrong day is named, not ignored', () => {
  expect(period('2026-02-30', '').fault).toContain('2026-02-30 is not a date');
  expect(period('', 'yesterday').fault).toContain('yesterday is not a date');
  expect(period('2026-02-02', '2026-02-01').fault).toContain('before the first');
});
