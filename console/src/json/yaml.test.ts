import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { fromYaml, toYaml } from './yaml';

const DOCUMENTS = [
  String.raw`{"z":1.0,"10":12345678901234567890,"e":[1e3,-0],"text":"caf\u00e9 \/ \n"}`,
  '{"no":"no","on":"0755","time":"12:30","null":null,"":"","a: b":"# c","nested":[[1,[]],{"a":{}},[{"b":true}]]}',
  `{"${'k'.repeat(1100)}":{"a":1}}`,
  '"text"',
  '[]',
];

test.each(DOCUMENTS)('document %# comes back byte for byte', (json) => {
  expect(fromYaml(toYaml(json)).json).toBe(json);
});

test.each(['1.1', '1.2'] as const)('a reader of YAML %s gets the same values', (version) => {
  for (const json of DOCUMENTS) expect(parse(toYaml(json), { version })).toEqual(JSON.parse(json));
});

test.each([
  ['a: 1\nb: 0x10', 'Line 2: Write 0x10 as a decimal number, or in quotes'],
  ['a: 1\nb: no', expect.stringContaining('Line 2: yes, no, on and off are Booleans')],
  ['a: .inf', 'Line 1: Write .inf as a decimal number, or in quotes'],
  ['a: 12e345', 'Line 1: This number is too large. The limit is about 1.8e308. Put text in quotes'],
  ['a: &x 1\nb: *x', 'Line 2: Aliases are not supported: repeat the value'],
  ['a: !!binary aGk=', 'Line 1: JSON has no tags'],
  ['', 'Line 1: The document is empty'],
  ['a: 1\n---\nb: 2', 'Line 2: A config is one document: remove the ---'],
])('%j is refused', (yaml, message) => {
  expect(fromYaml(yaml)).toMatchObject({ fault: { message } });
});
