import { expect, test } from 'vitest';
import { shadowOf } from './reach';

const UI = { prefixes: ['ui.'] };
const PAY = { prefixes: ['ui.pay.'] };
const FLAGS = { schema: 'guardian.flag' };

test.each([
  [[UI], PAY, { by: 0 }],
  [[PAY], UI, undefined],
  [[FLAGS, UI], { keys: ['ui.a'] }, { by: 1 }],
  [[{ keys: ['db'] }, UI], { keys: ['ui.a', 'db'] }, { by: 0 }],
  [[UI], { ...PAY, keys: ['db'] }, { by: 0, names: ['ui.pay.*'] }],
  [[{ keys: ['ui'] }], { prefixes: ['ui'] }, undefined],
  [[FLAGS], { ...FLAGS, ...UI }, { by: 0 }],
  [[UI], { ...FLAGS, ...PAY }, { by: 0 }],
  [[{ ...FLAGS, ...UI }], PAY, undefined],
  [[UI], FLAGS, undefined],
  [[{}], UI, undefined],
  [[UI], {}, undefined],
])('after %j, the exception %j has the shadow %j', (earlier, exception, shadow) => {
  expect(shadowOf(exception, earlier)).toEqual(shadow);
});
