import { expect, test } from 'vitest';
import { excerpt, stringOf } from './lines';
import { MASK } from './secret';

test.each([
  ['"a\\r\\n\\"b\\"\\n"', 'a↵"b"↵'],
  ['"\\u202ea\\n"', '\ufffda↵'],
  ['"a\\nb\\u00…', 'a↵b…'],
  [JSON.stringify('😀\n'.repeat(50_000)), `${'😀↵'.repeat(40)}…`],
  ['"C:\\\\new"', '"C:\\\\new"'],
  ['{"a":"b\\n"}', '{"a":"b\\n"}'],
  ['"guardian:secret:v1:abc…', MASK],
])('a list shows the start of a text, and any other value as JSON (%#)', (json, shown) => {
  expect(excerpt(json)).toBe(shown);
});

test('only a whole string that is no secret is a text', () => {
  expect(stringOf('"\\ufeffa\\r\\n"')).toBe('\ufeffa\r\n');
  for (const json of ['"a', '["a"]', '"guardian:secret:v1:abc"']) expect(stringOf(json)).toBeUndefined();
});
