// What rules see of JavaScript's values, and the shortcuts of the compiler. The server cannot be asked about most of it.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeGuardian } from 'guardian-config-sdk';
import { GuardianProvider } from 'guardian-config-sdk/openfeature';
import { flagWith } from './support.mjs';

/** The name of the variant, or the code of the error. */
async function outcome(targeting, context, key = 'flag') {
  const provider = new GuardianProvider(await fakeGuardian({ flag: flagWith(targeting) }));
  const { variant, errorCode } = await provider.resolveBooleanEvaluation(key, false, context);
  return errorCode ?? variant;
}

const when = (condition, context) => outcome({ if: [condition, 'on', 'off'] }, context);
const is = (path, value) => ({ '===': [{ var: path }, value] });

class UserId {
  #text = 'ann';

  toString() {
    return this.#text;
  }
}

const ATTRIBUTES = {
  'a Date': [new Date(0), is('it', '1970-01-01T00:00:00.000Z')],
  'a bigint': [7n, is('it', 7)],
  'a Set': [new Set([7n]), { and: [{ in: [7, { var: 'it' }] }, is('it.0', 7)] }],
  'a Map': [new Map([['plan', 'pro']]), is('it.plan', 'pro')],
  'a class with only a text': [new UserId(), is('it', 'ann')],
  'an array of such ids': [[new UserId()], { in: ['ann', { var: 'it' }] }],
  'an object with toJSON': [{ plan: 'hidden', toJSON: () => ({ plan: 'pro' }) }, is('it.plan', 'pro')],
  'an object without a prototype': [{ __proto__: null, plan: 'pro' }, is('it.plan', 'pro')],
  'an object with only undefined': [{ plan: undefined }, { '!': [{ var: 'it' }] }],
  NaN: [NaN, is('it', null)],
  'a function': [() => true, is('it', null)],
};

for (const [name, [it, condition]] of Object.entries(ATTRIBUTES)) {
  test(`a rule sees ${name} as JSON`, async () => assert.equal(await when(condition, Object.freeze({ it })), 'on'));
}

test('a Map is a context, and only the attributes that a rule names are read', async () => {
  assert.equal(await when(is('plan', 'pro'), new Map([['plan', 'pro']])), 'on');
  const context = {
    plan: 'pro',
    get other() {
      throw new Error('was read');
    },
  };
  assert.equal(await when(is('plan', 'pro'), context), 'on');
});

for (const name of ['constructor', '__proto__', 'toString']) {
  test(`${name} is no attribute, flag, variant or operator, unless it is defined`, async () => {
    for (const path of [name, `user.${name}`, `list.${name}`, `$flagd.${name}`]) {
      assert.equal(await when(is(path, null), { user: {}, list: [] }), 'on', path);
    }
    assert.equal(await outcome({}, {}, name), 'FLAG_NOT_FOUND');
    assert.equal(await outcome({ var: 'name' }, { name }), 'GENERAL');
    assert.equal(await outcome({ [name]: [] }, {}), 'GENERAL');

    const own = { state: 'ENABLED', variants: { [name]: 1 }, targeting: { var: name } };
    const flags = (await fakeGuardian({ [name]: own, other: { ...flagWith(), defaultVariant: name } })).flags();
    assert.deepEqual([flags.value(name, { [name]: name }, 0), flags.value('other', null, true)], [1, true]);
  });
}

test('an inherited attribute is missing, and so is the length of an array', async () => {
  const context = { __proto__: { plan: 'pro', targetingKey: 7 }, list: [1] };
  assert.equal(await when({ and: [is('plan', null), is('list.length', null)] }, context), 'on');
  assert.equal(await outcome({ fractional: [['on', 1]] }, { __proto__: { targetingKey: 'ann' } }), 'off');
});

test('a targeting key counts as its JSON, which must be a string if a rule reads it', async () => {
  assert.equal(await when(is('targetingKey', 'ann'), { targetingKey: new UserId() }), 'on');
  assert.equal(await outcome({ fractional: [['on', 1]] }, { targetingKey: new UserId() }), 'on');
  for (const targetingKey of [0, 7n, NaN, false, ['ann']]) {
    const context = { targetingKey, path: 'targetingKey' };
    assert.equal(await when({ var: 'targetingKey.0' }, context), 'INVALID_CONTEXT');
    assert.equal(await when({ var: { var: 'path' } }, context), 'INVALID_CONTEXT');
    assert.equal(await when({ or: [{ var: 'path' }, { var: 'targetingKey' }] }, context), 'on');
  }
});

test('a constant list gives the results of a list in the context', async () => {
  const lists = [[], ['007', 'ann', 'nan', 2], ['ann', [1, '5']], ['7', true, 3], [3, [1], 'ann'], [null, 'ann']];
  const seen = new Set();
  for (const list of lists) {
    for (const it of [7, '7', 0, 2, '2', 3, '3', 'ann', true, null, [], {}]) {
      const scanned = await when({ in: [{ var: 'it' }, { var: 'list' }] }, { it, list });
      assert.equal(await when({ in: [{ var: 'it' }, list] }, { it }), scanned, JSON.stringify([it, list]));
      seen.add(scanned);
    }
  }
  assert.deepEqual(seen, new Set(['on', 'off', 'GENERAL']));
  assert.equal(await when({ in: [{ var: 'it' }, ['007']] }, { it: 7 }), 'on');
  assert.equal(await when({ in: [{ '/': [0, 0] }, ['nan']] }, {}), 'off');
});

test('an evaluation sees one time, and the next one a later time', async (t) => {
  const now = { var: '$flagd.timestamp' };
  const variants = { '1,1': 'first', '2,2': 'second' };
  const flag = { state: 'ENABLED', variants, targeting: { cat: [now, ',', now] } };
  const flags = (await fakeGuardian({ flag })).flags();
  let ms = 500;
  t.mock.method(Date, 'now', () => (ms += 1000));
  assert.deepEqual([flags.value('flag', null, ''), flags.value('flag', null, '')], ['first', 'second']);
});

test('texts are ordered as in UTF-8', async () => {
  assert.equal(await when({ '<': ['\uff5e', { var: 'it' }, '😁'] }, { it: '😀' }), 'on');
});
