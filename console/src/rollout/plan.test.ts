import { expect, test } from 'vitest';
import { DURATION, LABELS, cohortText, duration, labelsOf, secondsOf } from './plan';

/** As a browser checks the pattern of an input. */
const matches = (pattern: string, text: string) => new RegExp(`^(?:${pattern})$`, 'v').test(text);

test('a duration is read as it is written', () => {
  expect([0, 90, 3600, 90_061].map(duration)).toEqual(['0s', '1m 30s', '1h', '1d 1h 1m 1s']);
  expect(['0s', '1m30s', ' 2 h ', '1d 1h 1m 1s'].map(secondsOf)).toEqual([0, 90, 7200, 90_061]);
  expect(['5', '5 min', '1.5h', '-1s', '5m'].filter((text) => matches(DURATION, text))).toEqual(['5m']);
});

test('labels are pairs', () => {
  expect(labelsOf('zone=a , team=web shop,query=a=b')).toEqual({ zone: 'a', team: 'web shop', query: 'a=b' });
  expect(['zone', 'zone=', 'zone=a,b', 'a=1, b=2'].filter((text) => matches(LABELS, text))).toEqual(['a=1, b=2']);
});

test('a cohort is named by its share and its labels', () => {
  const stages = [{}, { percent: 5 }, { selector: { zone: 'a' } }, { percent: 5, selector: { zone: 'a' } }];
  expect(stages.map((stage) => cohortText({ ...stage, bake_seconds: 0 }))).toEqual([
    'Everyone',
    '5%',
    'All of zone=a',
    '5% of zone=a',
  ]);
});

test('a stage for some environments is not everyone', () => {
  expect(cohortText({ environments: ['dev', 'staging'], bake_seconds: 0 })).toBe('All in dev, staging');
});
