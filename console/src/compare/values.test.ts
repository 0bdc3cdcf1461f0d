import { expect, test } from 'vitest';
import { MASK } from '../json/secret';
import { excerptsOf, matchesValue, valuesOf, type Patch } from './values';

const patch = (values: Record<string, string | undefined>): Patch => new Map(Object.entries(values));
const SEALED = '"guardian:secret:v1:abc"';

test('a row has the exact values of both sides', () => {
  const toTarget = patch({ '/n': '9007199254740993', '/old': 'null', '/new': undefined });
  const toSource = patch({ '/n': '1.50', '/old': undefined, '/new': '[1]' });
  expect(valuesOf(toTarget, toSource)).toEqual([
    { pointer: '/n', target: '9007199254740993', source: '1.50' },
    { pointer: '/old', target: 'null' },
    { pointer: '/new', source: '[1]' },
  ]);
  expect(valuesOf(undefined, patch({ '': '{"a":1}' }))).toEqual([{ pointer: '', source: '{"a":1}' }]);
  expect(valuesOf(patch({ '': '"a"' }), patch({ '': '"b"' }))).toEqual([{ pointer: '', target: '"a"', source: '"b"' }]);
});

test('neither a secret nor the plaintext in its place is shown or found', () => {
  const values = valuesOf(
    patch({ '/a': '"hunter2"', '/b': SEALED, '/c': undefined }),
    patch({ '/a': SEALED, '/b': '"hunter2"', '/c': `{"pin":${SEALED}}` }),
  );
  expect(values.map(excerptsOf)).toEqual([
    ['(hidden)', MASK],
    [MASK, '(hidden)'],
    [undefined, `{"pin":${MASK}}`],
  ]);
  for (const text of ['hunter2', 'abc']) expect(values.some((one) => matchesValue(text, 'db', one))).toBe(false);
});

test('a difference without single values says why', () => {
  expect(valuesOf(patch({}), patch({}))).toEqual([{ pointer: '', remark: expect.stringMatching(/order/) }]);
  const tooMuch = [{ pointer: '', remark: expect.stringMatching(/Too much/) }];
  expect(valuesOf(patch({ '': '{"a":1}' }), patch({ '': '{"a":2}' }))).toEqual(tooMuch);
  expect(valuesOf(patch({ '/a': undefined }), patch({ '': '{"a":2}' }))).toEqual(tooMuch);
});

test('long values show the place where they differ', () => {
  const half = 'a'.repeat(5000);
  const [target, source] = excerptsOf({ pointer: '', target: `"${half}${half}"`, source: `"${half}!${half}"` });
  expect(target).toMatch(/^…a{120}…$/);
  expect(source).toMatch(/^…a{12}!a+…$/);
  expect(excerptsOf({ pointer: '', target: `"${'😀'.repeat(99)}"` })[0]).toMatch(/^"😀+…$/u);
});

test('a text is shown without the escapes of JSON', () => {
  expect(excerptsOf({ pointer: '', source: JSON.stringify('a "b";\r\n\tc\n') })).toEqual([undefined, 'a "b";␍↵⇥c↵']);
});
