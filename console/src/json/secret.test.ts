import { expect, test } from 'vitest';
import { inferSchema } from './infer';
import { MASK, concealed, forDiff, masked, plainSecrets, sealsAlike } from './secret';
import { ANY, shapeOf } from './shape';
import { compact } from './text';

const [A, B, C] = ['a-1', 'b_2', 'c3'].map((end) => `"guardian:secret:v1:${end}"`);

test('ciphertext is masked, also at the end of a preview', () => {
  expect(masked(`{"a":${A},"n":1.0,"b":"guardian:secret:v1:xy…`)).toBe(`{"a":${MASK},"n":1.0,"b":${MASK}`);
});

test('documents seal alike if no value is secret in only one of them', () => {
  expect(sealsAlike(`{"a":${A}}`, `{"a":${B},"b":1}`)).toBe(true);
  expect(sealsAlike(`{"a":${A},"b":1}`, `{"a":1,"b":${B}}`)).toBe(false);
  expect(sealsAlike('"a\\n"', A)).toBe(false);
});

test('a diff tells a changed secret from a kept and a new one', () => {
  expect(forDiff(`{"a":${A},"b":${B}}`, `{"a":${A},"b":${C},"c":${B}}`)).toEqual([
    '{"a":"(secret)","b":"(secret)"}',
    '{"a":"(secret)","b":"(secret changed)","c":"(secret)"}',
  ]);
});

test('the seal of a withheld value is no change of it', () => {
  expect(forDiff('{"a":"guardian:secret:v1:withheld"}', `{"a":${A}}`)).toEqual([
    '{"a":"(secret)"}',
    '{"a":"(secret)"}',
  ]);
});

test('plaintext is found by pointer and by schema, and an array as a whole', () => {
  const secret = { $ref: 'schema:password' };
  const shape = shapeOf({
    text: JSON.stringify({ properties: { pin: secret, gone: secret, users: { items: { properties: { secret } } } } }),
    uses: new Map([['password', { text: '{"x-secret":true}', uses: new Map() }]]),
  });
  const text = `{"a/b":{"c":1},"kept":${A},"pin":1,"gone":null,"users":[{},{"secret":"x"}],"n":1.0}`;
  expect(plainSecrets(text, [], shape)).toEqual(['/pin', '/users']);
  expect(plainSecrets(text, ['/a~1b', '/kept', '/absent'], ANY)).toEqual(['/a~1b']);
  expect(masked(concealed(text, plainSecrets(text, [''], ANY)))).toBe(MASK);
});

test('an inferred schema does not take ciphertext for a string', () => {
  expect(compact(inferSchema([`{"pin":${A}}`, '{"pin":1}']))).toContain('"pin":{"x-secret":true}');
});
