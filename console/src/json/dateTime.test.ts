import { expect, test } from 'vitest';
import { completed, exists, picked } from './dateTime';

test.each([
  ['2027-03-01 10:00', '2027-03-01T10:00:00+05:30'],
  [' 2027-03-01 9:05:07.123456789 ', '2027-03-01T09:05:07.123456789+05:30'],
  ['2027-03-01', '2027-03-01T00:00:00+05:30'],
  ['2027-03-01 10:00 UTC', '2027-03-01T10:00:00Z'],
  ['2027-03-01 10:00:00-08', '2027-03-01T10:00:00-08:00'],
  ['2027-03-01T10:00+0545', '2027-03-01T10:00:00+05:45'],
])('%j is completed to %s', (typed, text) => {
  expect(completed(typed, '+05:30')).toBe(text);
});

test.each(['2016-12-31t23:59:60.50z', '2027-03-01T10:00:00-00:00', '2027-03-01 10:00 PM', '01/03/2027', ''])(
  '%j stays as it is',
  (typed) => {
    expect(completed(typed, '+05:30')).toBe(typed);
  },
);

test.each([
  ['2027-03-01T23:59:59.999999-08:00', '2027-07-02T23:59', '2027-07-02T23:59:59.999999-08:00'],
  ['2027-03-01T23:59:59.999+00:00', '2027-03-01T10:00', '2027-03-01T10:00:00.000+00:00'],
  ['', '2027-03-01T10:00', '2027-03-01T10:00:00Z'],
])('in %j, a pick of %s gives %s', (typed, minute, text) => {
  expect(picked(typed, minute, 'Z')).toBe(text);
});

test('only the minutes of the calendar exist', () => {
  expect(['2028-02-29T23:59', '2027-02-29T10:00', '2027-03-01T25:00'].map(exists)).toEqual([true, false, false]);
});
