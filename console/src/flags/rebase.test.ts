import { expect, test } from 'vitest';
import type { Schemas } from '../api/request';
import { edited } from './layer';
import { rebasedEdits } from './rebase';
import { resumableKeys, stoppedSteps } from './stopped';

const BASE = { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off' };
const listed = (...users: string[]): object => ({ in: [{ var: 'targetingKey' }, users] });
const split = (shares: object): object => ({ fractional: Object.entries(shares) });
const share = (on: number): object => split({ on, off: 100 - on });
const flag = (condition: object, ...rest: unknown[]) => ({ ...BASE, targeting: { if: [condition, 'on', ...rest] } });
const killed = ({ targeting }: { targeting: object }) => ({ ...BASE, targeting: { if: ['killed', 'off', targeting] } });
const off = (document: object): object => ({ ...document, state: 'DISABLED' });
const beta = (copy: object): object => ({ if: ['segment:beta', copy, false] });
const ANN = listed('ann');
const BOTH = listed('ann', 'ben');
const TEN = flag(ANN, share(10));
const HALF = flag(ANN, share(50));

function rebased(...documents: object[]): unknown {
  const [before = '', after = '', present = ''] = documents.map((one) => JSON.stringify(one));
  return JSON.parse(edited(present, rebasedEdits(present, { before, after })));
}

test.each<[string, object, object, object, object]>([
  ['a new user', TEN, HALF, flag(BOTH, share(10)), flag(BOTH, share(50))],
  [
    'a new member of a segment',
    flag(beta(ANN)),
    flag(beta(ANN), share(10)),
    flag(beta(BOTH)),
    flag(beta(BOTH), share(10)),
  ],
  ['a kill', TEN, HALF, killed(TEN), killed(HALF)],
  ['a flag off', TEN, HALF, off(TEN), off(HALF)],
  ['its own switch', off(flag(ANN)), TEN, off(flag(BOTH)), flag(BOTH, share(10))],
  ['its own kill', TEN, killed(TEN), flag(BOTH), killed(flag(BOTH))],
  ['the buckets', TEN, HALF, flag(ANN, split({ off: 80, on: 20 })), flag(ANN, split({ off: 50, on: 50 }))],
  ['contexts without a key off', TEN, HALF, { ...flag(ANN), defaultVariant: 'on' }, HALF],
])('a renewed step keeps %s', (_, before, after, present, expected) => {
  expect(rebased(before, after, present)).toEqual(expected);
});

test('a step that would undo another change is refused', () => {
  expect(() => rebased(TEN, flag(listed('cy')), flag(BOTH))).toThrow('It changes the rules');
  expect(() => rebased(TEN, HALF, flag(ANN, { var: 'x' }))).toThrow('hand-written');
  expect(() => rebased(TEN, HALF, { ...BASE, variants: { yes: true, off: false } })).toThrow('the variant on');
  expect(() => rebased(...[1, 2, 3].map((on) => ({ ...BASE, variants: { on, off: 0 } })))).toThrow('/variants/on');
});

test('a step is offered once, and not by a kill', () => {
  const targets = [{ kind: 'config', environment: 'prod', name: 'a/f' }];
  const step = (id: number, day: number, stale: boolean) =>
    ({ id, stale, targets, not_before: `2027-03-0${day}T00:00:00Z` }) as Schemas['ChangeRequest'];
  const open = [step(4, 1, false), step(3, 3, true), step(2, 2, true), step(1, 1, true)];
  expect(stoppedSteps(open, ['a/f']).map(({ id }) => id)).toEqual([2, 3]);
  const keys = (after: object) =>
    resumableKeys([{ kind: 'config', action: 'update', name: 'p/prod/a/f', before: TEN, after }]);
  expect([HALF, killed(TEN), off(TEN)].map(keys)).toEqual([['a/f'], [], []]);
});
