import { expect, test } from 'vitest';
import { usesCrlf, withCrlf, withLf } from './endings';

test.each(['a\r\nb', '\ufeff\ta\r\n\r\n', 'a\r\r\nb\rc\r'])('%j comes back from the editor as it was', (text) => {
  expect(usesCrlf(text)).toBe(true);
  expect(withCrlf(withLf(text))).toBe(text);
});

test.each(['', 'a\rb', 'a\n', 'a\r\nb\n', '\na\r\n'])('%j is not converted', (text) => {
  expect(usesCrlf(text)).toBe(false);
});
