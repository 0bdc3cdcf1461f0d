import { expect, test } from 'vitest';
import { shorten, type Piece } from './longLines';

const LONG = 'a'.repeat(1000);
const FACES = '😀'.repeat(500);
const joined = (pieces: Piece[], ...kinds: Piece['kind'][]): string =>
  pieces.map(({ kind, text }) => (kinds.includes(kind) ? text : '')).join('');

test.each([
  ['one more character', LONG.repeat(300), `${LONG.repeat(300)}a`, '', 'a'],
  ['a change in the middle', `${LONG}old${LONG}`, `${LONG}new${LONG}`, 'old', 'new'],
  ['changes far apart', `1${LONG}2${LONG}`, `3${LONG}4${LONG},`, '12', '34,'],
  ['a change that is long itself', LONG + 'b'.repeat(900), LONG + 'c'.repeat(900), 'b'.repeat(900), 'c'.repeat(900)],
  ['characters of two code units', `"${FACES}😁${FACES}"`, `"${FACES}😂${FACES}"`, '😁', '😂'],
  ['no change', LONG, LONG, '', ''],
])('a long line shows all that changes, and little else: %s', (_, before, after, removed, added) => {
  const sides = shorten(before, after) ?? [];
  expect(sides.map((side) => joined(side, 'changed'))).toEqual([removed, added]);
  expect(sides.map((side) => joined(side, 'same', 'changed', 'skipped'))).toEqual([before, after]);
  for (const side of sides) expect(joined(side, 'same').length).toBeLessThan(250);
  for (const { text } of sides.flat()) expect(text).not.toMatch(/\p{Surrogate}/u);
});

test('a short line stays whole, and so does a long one in its place', () => {
  expect(shorten('a', 'b')).toBeUndefined();
  expect(shorten('a', LONG)).toBeUndefined();
});
