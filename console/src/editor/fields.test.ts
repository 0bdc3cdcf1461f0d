import { expect, test } from 'vitest';
import { overlay } from '../json/merge';
import { compact } from '../json/text';
import { jsonOf, type Kind } from './entry';
import { enter, name, put, remove, unfinished, type Fields } from './fields';

const over = (base: string, text = '{}'): Fields => ({ text, entries: {}, merged: { base } });
const shown = ({ text, merged }: Fields): string => compact(merged ? overlay(merged.base, text) : text);

test.each<[Kind | undefined, string, string | undefined]>([
  ['auto', '8080', '8080'],
  ['auto', '1.10', '1.10'],
  ['auto', 'true', 'true'],
  ['auto', '10.0.0.1', '"10.0.0.1"'],
  ['auto', '007', '"007"'],
  ['auto', '80\n', '"80\\n"'],
  ['auto', '12e345', '"12e345"'],
  ['auto', '1234E56', '"1234E56"'],
  ['number', '1234e56', '1234e56'],
  ['number', '-12e345', undefined],
  ['json', '[12e345]', undefined],
  ['json', '["12e345"]', '["12e345"]'],
  ['string', '8080', '"8080"'],
  ['number', '10.0.0.1', undefined],
  ['number', '', undefined],
  ['boolean', 'yes', undefined],
  ['json', '10.0.0.1', undefined],
  [undefined, '5678', undefined],
])('as %s, %j gives %s', (kind, typed, text) => {
  expect(jsonOf({ kind, typed }).text).toBe(text);
});

test('text that is not in the document keeps it from the review, and moves with its item', () => {
  const fields = enter({ text: '[1,2,3]', entries: {} }, [2], { kind: 'number', typed: '3.' });
  expect(unfinished(fields.entries)).toBe('Correct /2 first.');
  expect(unfinished(remove(fields, [0]).entries)).toBe('Correct /1 first.');
  expect(unfinished(remove(fields, [2]).entries)).toBeUndefined();
  expect(unfinished(name({ text: '{}', entries: {} }, [], 'port').entries)).toMatch(/^Add the field port first/);
});

test('a layer gives exactly the value that was set, whatever its base has there', () => {
  const base = '{"a":{"b":1,"c":{"d":2},"e":null}}';
  for (const value of ['{}', '{"c":{"x":1.0}}', '{"e":null}', '[null]'])
    expect(shown(put(over(base), ['a'], value))).toBe(`{"a":${value}}`);
  for (const value of ['null', '{"b":null}']) expect(unfinished(put(over(base), ['a'], value).entries)).toBeDefined();
});

test('an object stays when its last field is removed', () => {
  for (const base of ['{}', '{"a":5}']) expect(shown(remove(over(base, '{"a":{"b":1}}'), ['a', 'b']))).toBe('{"a":{}}');
});
