import { expect, test } from 'vitest';
import { ANY } from '../json/shape';
import { likelyReason, reasonsOf } from './reasons';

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

test.each([
  ['70000', { type: 'integer', maximum: '65535' }, 'It has to be at most 65535.'],
  ['65535', { type: 'integer', maximum: '65535' }, undefined],
  ['0', { above: '0' }, 'It has to be more than 0.'],
  ['1.5', { type: 'integer' }, 'It has to be of the type integer.'],
  ['""', { minLength: '1' }, 'It needs at least 1 character.'],
  ['"😀"', { maxLength: '1' }, undefined],
  ['"c"', { choices: ['"a"', '"b"'] }, 'Choose one of the allowed values.'],
  ['null', { type: 'string', isNullable: true }, undefined],
  ['"guardian:secret:v1:abc"', { type: 'integer' }, undefined],
])('inside a refused optional value, %s with %j gives %s', (text, rules, reason) => {
  expect(likelyReason(text, { ...ANY, ...rules })).toBe(reason);
});
