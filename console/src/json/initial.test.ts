import { expect, test } from 'vitest';
import { initial } from './initial';
import { shapeOf, type Shape } from './shape';

const shape = (schema: unknown): Shape =>
  shapeOf({ text: typeof schema === 'string' ? schema : JSON.stringify(schema), uses: new Map() });
const optional = (schema: unknown): object => ({ anyOf: [schema, { type: 'null' }] });

test('a new object has its required fields and its defaults', () => {
  const host = shape({
    ...optional({
      properties: {
        name: { type: 'string' },
        port: { type: 'integer', default: 5432 },
        retry: { properties: { on: { type: 'boolean' } }, required: ['on'] },
        note: optional({ type: 'string' }),
        fallback: { ...optional({ type: 'object' }), default: null },
        other: { type: 'string' },
        password: { type: 'string', 'x-secret': true, default: 'admin' },
      },
      required: ['name', 'retry', 'note', 'password'],
    }),
    default: null,
  });
  expect(initial(host)).toBe('{"name":"","port":5432,"retry":{"on":false},"note":null}');
  expect(initial(host, false)).toBe('{"name":"","port":5432,"retry":{"on":false}}');
});

test('a default keeps its digits', () => {
  expect(initial(shape('{"properties":{"a":{"default":[1.10, 18446744073709551617]}}}'))).toBe(
    '{"a":[1.10,18446744073709551617]}',
  );
});

test.each([
  [{ minimum: -9007199254740991, maximum: 9007199254740991 }, '0'],
  [{ minimum: 1024 }, '1024'],
  [{ maximum: -5 }, '-5'],
  [{ exclusiveMinimum: 0, maximum: 9007199254740991 }, '1'],
  [{ exclusiveMinimum: 0, exclusiveMaximum: 1 }, '0.5'],
  [{ exclusiveMaximum: 0 }, '-1'],
])('a number with %j starts as %s', (limits, text) => {
  expect(initial(shape({ type: 'number', ...limits }))).toBe(text);
});

test('alternatives start as the first one', () => {
  const cat = { properties: { kind: { const: 'cat' } }, required: ['kind'] };
  expect(initial(shape(optional({ oneOf: [cat, { type: 'string' }] })))).toBe('{"kind":"cat"}');
});

test('a schema that requires itself gives a small value', () => {
  const names = Array.from({ length: 100 }, (_, at) => `f${at}`);
  const properties = Object.fromEntries(names.map((name) => [name, { $ref: '#' }]));
  expect(initial(shape({ properties, required: names })).length).toBeLessThan(10_000);
  expect(initial(shape({ properties, required: ['f0'] }))).toBe('{"f0":{"f0":{"f0":{"f0":{}}}}}');
});
