import { expect, test } from 'vitest';
import type { ConfigSource, Layer } from '../config/source';
import { overlay } from '../json/merge';
import { compact, textAt } from '../json/text';
import { proposedDraft, type Proposed } from './proposed';

const BASE = '{"a":1,"b":1}';
const PRECONDITION = { 'If-Match': '"2.7"' };

/** The draft for a config whose layer is `own`, from a request with these fields in its effect. */
function check(state: string, own: string, effect: string, key = 'db'): Proposed {
  const text = `{"id":3,"state":"${state}","plan":{"stages":[{"percent":5}]},"target_count":1,"targets":[{"kind":"config","name":"db","environment":"prod"}],
    "effects":[{"kind":"config","name":"shop/prod/db",${effect}}]}`;
  const layer = (document: string): Layer => ({ text: document, meta: { mode: 'merge' } }) as Layer;
  const source: ConfigSource = { own: layer(own), effective: layer(overlay(BASE, own)), precondition: PRECONDITION };
  const reply = { body: JSON.parse(text), raw: (...path: (string | number)[]) => textAt(text, path) };
  return proposedDraft(
    reply,
    { project: 'shop', environment: 'prod', key },
    { latest: { text: own, mode: 'merge', precondition: PRECONDITION }, source, base: BASE },
  );
}

test.each([
  ['aborted', '"before":{"a":2},"after":{"a":2.50,"b":null}'],
  ['open', '"before":{"a":2,"b":1},"after":{"a":2.50}'],
])('a request that is %s gives its layer', (state, effect) => {
  const { draft } = check(state, '{"a":2}', effect);
  expect([compact(draft?.text ?? ''), draft?.origin.precondition]).toEqual(['{"a":2.50,"b":null}', PRECONDITION]);
});

test('the draft has the plan of the request', () => {
  const { draft } = check('aborted', '{}', '"before":{},"after":{"a":3}');
  expect(draft?.from).toEqual({ id: 3, plan: { stages: [{ percent: 5 }] } });
});

test('a later change of the config has to be merged', () => {
  const { draft } = check('aborted', '{"a":2,"c":1}', '"before":{"a":2},"after":{"a":3}');
  expect(draft?.origin.text).toBe('{"a":2}');
  expect(draft?.origin.precondition).not.toEqual(PRECONDITION);
});

test.each([
  ['"action":"delete"', 'db', /deletes/],
  ['"action":"update"', 'db', /may read/],
  ['"after":{"a":"(unsealed)"}', 'db', /secret/],
  ['"after":{}', 'web', /does not change web in prod/],
])('%s gives no draft of %s', (effect, key, reason) => {
  expect(check('aborted', '{}', effect, key).refusal).toMatch(reason);
});
