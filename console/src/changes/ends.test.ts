import { expect, test } from 'vitest';
import type { ChangeRequest } from './change';
import { overlaps, placeText, temporaryValues } from './ends';

test('a config has the temporary values of its own layer and of its bases', () => {
  const values = [
    { environment: 'base', key: 'log', pointer: '/level' },
    { environment: 'prod', key: 'log', pointer: '' },
    { environment: 'dev', key: 'log', pointer: '/format' },
    { environment: 'prod', key: 'sale', pointer: '/killed' },
  ];
  const end = { ends: { created_by: 'ann', values } } as ChangeRequest;
  const places = (key: string) => temporaryValues(end, ['prod', 'base'], key).map(placeText);
  expect(places('log')).toEqual(['/level of log in base', 'the document of log in prod']);
  expect(places('sale')).toEqual(['the kill of sale in prod']);
});

test('a value is temporary with its parts, and not with its neighbours', () => {
  expect(['', '/a', '/a/b', '/ab'].map((pointer) => overlaps('/a', pointer))).toEqual([true, true, true, false]);
});
