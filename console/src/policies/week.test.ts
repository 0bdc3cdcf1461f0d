import { expect, test } from 'vitest';
import { hoursBetween } from './week';

test.each([
  ['mon 22:00', 'tue 06:00', 8],
  ['mon 22:00', 'mon 06:00', 152],
  ['fri 16:00', 'mon 08:00', 64],
  ['sun 23:30', 'mon 00:00', 0.5],
  ['mon 22:00', 'tue 6', undefined],
])('from %s until %s are %s hours', (from, until, hours) => {
  expect(hoursBetween(from, until)).toBe(hours);
});
