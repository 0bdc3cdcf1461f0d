import { expect, test } from 'vitest';
import { exactTime, firstChoice, keptTerms } from './terms';

const TERMS = { not_before: '2027-03-01T10:00:42.500Z', not_after: '2027-03-03T10:00:00.000Z' };
const choiceOn = (day: string) => firstChoice(keptTerms(TERMS, Date.parse(day)));

test('a time that is ahead is kept exactly, until it is edited', () => {
  const { name, from, until } = choiceOn('2027-02-01');
  expect([name, exactTime(from, TERMS.not_before)]).toEqual(['schedule', TERMS.not_before]);
  expect(exactTime(until, TERMS.not_before)).toBe(TERMS.not_after);
  expect(exactTime('', TERMS.not_after)).toBeUndefined();
});

test('a time that has passed schedules nothing', () => {
  expect(choiceOn('2027-03-02')).toMatchObject({ name: 'propose', from: '' });
  expect(choiceOn('2027-04-01')).toMatchObject({ from: '', until: '' });
});

test('an edit of a request keeps its duration, and starts by itself unless only its time did that', () => {
  const choiceOf = (terms: object) =>
    firstChoice(keptTerms({ starts_by_itself: true, ...terms }, Date.parse('2027-04-01')));
  expect(choiceOf({ for_seconds: 5400 })).toMatchObject({ startsByItself: true, duration: '1h 30m' });
  expect(choiceOf(TERMS).startsByItself).toBeFalsy();
});
