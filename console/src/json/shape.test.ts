import { expect, test } from 'vitest';
import { yamlPath } from '../editor/completion';
import { inferSchema } from './infer';
import { initial } from './initial';
import { shapeAt, shapeOf } from './shape';

const source = (schema: unknown, uses = new Map()) => ({ text: JSON.stringify(schema), uses });

test('references and allOf are followed', () => {
  const retry = source({ properties: { attempts: { type: 'integer', minimum: 1 } }, required: ['attempts'] });
  const schema = {
    allOf: [{ properties: { levels: { items: { $ref: '#/$defs/level' } } } }],
    properties: { retry: { $ref: 'schema:retry', description: 'Own' } },
    $defs: { level: { enum: ['info', 1.5] } },
  };
  const shape = shapeOf(source(schema, new Map([['retry', retry]])));
  expect(shapeAt(shape, ['retry'])).toMatchObject({ description: 'Own', required: ['attempts'] });
  expect(initial(shapeAt(shape, ['retry', 'attempts']))).toBe('1');
  expect(shapeAt(shape, ['levels', 3]).choices).toEqual(['"info"', '1.5']);
});

test('a schema may refer to itself', () => {
  const shape = shapeOf(source({ type: 'object', allOf: [{ $ref: '#' }], properties: { next: { $ref: '#' } } }));
  expect(shapeAt(shape, ['next', 'next']).type).toBe('object');
});

test('an inferred schema requires only what all documents have', () => {
  expect(JSON.parse(inferSchema(['{"a":1,"b":["x"]}', '{"a":1.0,"c":null}']))).toEqual({
    type: 'object',
    properties: { a: { type: 'number' }, b: { type: 'array', items: { type: 'string' } }, c: { type: 'null' } },
    required: ['a'],
  });
});

test.each([
  ['a: 1\nretry:\n  x: 1\n  ', ['retry']],
  ['retry:\n  x: 1\nlevel: ', ['level']],
  ['hosts:\n  - name: a\n    ', ['hosts', 0]],
])('the end of the YAML %j has the path %j', (text, path) => {
  expect(yamlPath(text)).toEqual(path);
});

const NULL = { type: 'null' };
const RETRY = { type: 'object', properties: { attempts: { type: 'integer' } }, required: ['attempts'] };

test.each([
  { anyOf: [{ $ref: '#/$defs/Retry' }, NULL], default: null },
  { oneOf: [NULL, RETRY] },
  { anyOf: [{ allOf: [RETRY] }, { const: null }] },
  { ...RETRY, type: ['object', 'null'] },
])('%j is an object that may be null', (schema) => {
  const shape = shapeOf(source({ ...schema, $defs: { Retry: RETRY } }));
  expect(shape).toMatchObject({ type: 'object', isNullable: true, required: ['attempts'] });
  expect(shape.isOpaque).toBeUndefined();
  expect(shapeAt(shape, ['attempts']).type).toBe('integer');
});

test.each([
  [{ anyOf: [{ type: 'string', format: 'date' }, NULL] }, { type: 'string', format: 'date', isNullable: true }],
  [{ anyOf: [{ type: 'string', 'x-secret': true }, NULL] }, { isSecret: true, isNullable: true }],
  [{ enum: ['a', null] }, { choices: ['"a"'], isNullable: true }],
  [
    { type: ['string', 'null'], enum: ['a'] },
    { choices: ['"a"'], isNullable: false },
  ],
  [{ anyOf: [{ anyOf: [{ const: 'x' }, { const: 1 }] }, NULL] }, { choices: ['"x"', '1'], isNullable: true }],
  [{ anyOf: [{ type: 'integer' }, { type: 'string' }, NULL] }, { isOpaque: true, isNullable: true }],
  [{ type: ['integer', 'string'] }, { type: undefined, isNullable: false }],
  [
    { type: 'string', anyOf: [{ minLength: 1 }, NULL] },
    { type: 'string', isNullable: false },
  ],
])('%j has the shape %j', (schema, shape) => {
  expect(shapeOf(source(schema))).toMatchObject(shape);
});
