import { expect, test } from 'vitest';
import { difference } from '../activity/difference';
import { diffRows } from './diffRows';
import { changedSpaces } from './longLines';
import { UNCOMPARED, textRows, type Row } from './textRows';

const SIGNS = { same: ' ', added: '+', removed: '-', gap: '!' };
const NO_HURRY = Infinity;

function written({ kind, text, numbers, tag, folded }: Row): string {
  if (folded) return `${folded.length} folded`;
  const place = numbers ? `${numbers.before ?? ''}:${numbers.after ?? ''}` : '';
  return `${place}${SIGNS[kind]}${text}${tag ? ` (${tag})` : ''}`;
}

function check(before: unknown, after: unknown, expected: string[]): void {
  const diff = difference(JSON.stringify(before), JSON.stringify(after));
  expect(diffRows(diff, NO_HURRY).map(written)).toEqual(expected);
}

const numbered = (count: number): string => Array.from({ length: count }, (_, at) => `line ${at + 1}\n`).join('');

test('a changed line has its numbers and three lines of context, and the rest is folded', () => {
  check(numbered(100), numbered(100).replace('line 50\n', 'fifty\nmore\n'), [
    '46 folded',
    ...['47:47 line 47', '48:48 line 48', '49:49 line 49'],
    ...['50:-line 50', ':50+fifty', ':51+more'],
    ...['51:52 line 51', '52:53 line 52', '53:54 line 53'],
    '47 folded',
  ]);
});

test('a changed ending is named', () => {
  const remark = '!Only line endings change.';
  check('a\nb\n', 'a\nb', [remark, '1:1 a', '2:-b', ':2+b (no final newline)']);
  check('a\r\nb\n', 'a\nb\n', [remark, '1:-a (CRLF)', ':1+a (LF)', '2:2 b']);
  check('a\r\n', 'b\r\n', ['1:-a', ':1+b']);
});

test('a text may be new, deleted, or replaced by another value', () => {
  check(undefined, 'a\n\n', [':1+a', ':2+']);
  check('a\n', undefined, ['1:-a']);
  check('a\n', 7, ['1:-a', '+7']);
  check('a\n', '', ['1:-a']);
});

test('a string of several lines in a document is compared under its name', () => {
  check({ port: 1, 'a": "b': 'x\ny\n' }, { port: 2, 'a": "b': 'x\nz\n', more: ['n\n'] }, [
    ' {',
    ...['-  "port": 1,', '+  "port": 2,'],
    ...['   "a\\": \\"b":  (text)', '1:1 x', '2:-y', ':2+z'],
    ...['+  "more": [', '+     (text)', ':1+n', '+  ]'],
    ' }',
  ]);
});

test('texts that change places are both shown', () => {
  check({ a: '1\n', b: '2\n' }, { b: '3\n', a: '4\n' }, [
    ' {',
    ...['+  "b":  (text)', ':1+3'],
    ...['   "a":  (text)', '1:-1', ':1+4'],
    ...['-  "b":  (text)', '1:-2'],
    ' }',
  ]);
});

test('other strings and secrets stay as they are', () => {
  check({ path: 'C:\\new' }, { path: 'C:\\next' }, [' {', '-  "path": "C:\\\\new"', '+  "path": "C:\\\\next"', ' }']);
  check('guardian:secret:v1:a', 'guardian:secret:v1:b', ['-"(secret)"', '+"(secret changed)"']);
});

test('a text whose JSON alone changes is said to stay', () => {
  expect(diffRows('-"\\u00e9\\n"\n+"é\\n"').map(written)).toEqual(['!The text stays the same.', '1:1 é']);
});

test('without time, a comparison says so and still shows every change', () => {
  expect(textRows('0\na\nb\nc\n', '0\nc\nb\na\n', 0).map(written)).toEqual([
    `!${UNCOMPARED}`,
    '1:1 0',
    ...['2:-a', '3:-b', '4:-c'],
    ...[':2+c', ':3+b', ':4+a'],
  ]);
});

test('the rows of any two short texts have all lines of both, in order', () => {
  const parts = ['', 'a', 'a\n', 'b\r\n', '\n', '\r'];
  const texts = parts.flatMap((first) => parts.flatMap((second) => parts.map((third) => first + second + third)));
  const side = (rows: Row[], name: 'before' | 'after'): string[] =>
    rows.flatMap((row) => row.folded ?? row).flatMap(({ numbers, text }) => (numbers?.[name] ? text : []));
  const lines = (text: string): string[] => (text ? text.replace(/\r?\n$/, '').split(/\r?\n/) : []);
  const wrong = texts.flatMap((before) =>
    texts.flatMap((after) => {
      const rows = textRows(before, after, NO_HURRY);
      const shown = [side(rows, 'before'), side(rows, 'after'), rows.some(({ kind }) => /added|removed/.test(kind))];
      const expected = [lines(before), lines(after), before !== after];
      return JSON.stringify(shown) === JSON.stringify(expected) ? [] : { before, after };
    }),
  );
  expect(wrong).toEqual([]);
});

test('white space is marked where nothing else changes', () => {
  expect(changedSpaces('\ta', '  a')?.map((side) => side[1]?.text)).toEqual(['\t', '  ']);
  expect(changedSpaces('a 1', 'a 2')).toBeUndefined();
});
