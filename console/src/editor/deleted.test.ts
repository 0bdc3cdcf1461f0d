import { expect, test } from 'vitest';
import type { WritableLayer } from '../config/source';
import { compact } from '../json/text';
import type { Draft } from './configDraft';
import { recreated } from './deleted';

const ABSENT: WritableLayer = { text: '{}', mode: 'replace', precondition: { 'If-None-Match': '*' } };
const origin: WritableLayer = { text: '{"a":1,"b":2}', mode: 'replace', precondition: {}, schema: 'limits' };

function kept(draft: Draft): unknown[] {
  const { text, mode, schema } = recreated(draft, ABSENT);
  return [compact(text), mode, schema];
}

test('the draft of a deleted config keeps all its values, and its schema', () => {
  const draft: Draft = { origin, text: '{"a":5,"b":2}', mode: 'replace' };
  expect(kept(draft)).toEqual(['{"a":5,"b":2}', 'replace', 'limits']);
  expect(kept({ ...draft, schema: null })).toEqual(['{"a":5,"b":2}', 'replace', undefined]);
});

test('the draft of a merging layer keeps what it inherited', () => {
  const merging: WritableLayer = { ...origin, text: '{}', mode: 'merge', effective: origin.text };
  expect(kept({ origin: merging, text: '{"a":5}', mode: 'merge' })).toEqual(['{"a":5,"b":2}', 'replace', 'limits']);
});
