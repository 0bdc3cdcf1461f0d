import { expect, test } from 'vitest';
import { rejectionsOf } from './readers';

function summary(key: string, instances: number, truncated = false): string | undefined {
  const keys = [{ key: 'cart.limits', instances: 2 }];
  const prefixes = ['cart.', 'cart.l', 'web.'].map((prefix) => ({ prefix, instances: 3 }));
  return rejectionsOf('prod', { keys, prefixes, rejections: [{ key, instances, reason: '' }], truncated })[0]?.summary;
}

test('the readers of a key are those of its name and of its prefixes', () => {
  expect(summary('cart.limits', 8)).toBe('8 of 8 instances reject it');
  expect(summary('cart.x', 1)).toBe('1 of 3 instances rejects it');
});

test('a total that is not known is left out', () => {
  expect(summary('cart.limits', 2, true)).toBe('2 instances reject it');
  expect(summary('other', 1)).toBe('1 instance rejects it');
});
