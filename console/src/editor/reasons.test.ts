import { expect, test } from 'vitest';
import { ANY } from '../json/shape';
import { reasonsOf } from './reasons';

const violated = (...keywords: string[]) => keywords.map((keyword) => ({ keyword, message: keyword }));

test('a pattern is shown only if the format holds', () => {
  expect(reasonsOf(violated('pattern', 'format'), ANY, false)).toEqual(['format']);
  expect(reasonsOf(violated('pattern'), ANY, false)).toEqual(['pattern']);
});

test('only a value with several types has an error about alternatives', () => {
  const optional = { ...ANY, isNullable: true };
  expect(reasonsOf(violated('anyOf'), optional, true)).toEqual(['A value in it is missing or invalid.']);
  expect(reasonsOf(violated('anyOf'), { ...optional, isOpaque: true }, true)).toEqual(['anyOf']);
});
