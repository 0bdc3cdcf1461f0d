import { expect, test } from 'vitest';
import { blameOf } from './blame';

const KEYS = ['shop.flags', 'shop.limits', 'shop.service'];
const DOCUMENTS = { 'shop.limits': '{"items":5,"note":"timeout_ms"}', 'shop.service': '{"bank":{"timeout_ms":120}}' };

function roles(counts: number[], reason: string, documents = {}): string[] {
  const all = KEYS.map((key, at) => ({ key, instances: counts[at] ?? 0, reason }));
  return all.map((one) => blameOf(one, all, new Map(Object.entries(documents))).role);
}

test('the cause is the config that most instances reject, or that the reason names', () => {
  expect(roles([2, 2, 24], 'shop.flags is bad')).toEqual(['along', 'along', 'cause']);
  expect(roles([24, 24, 24], 'cannot load shop.limits.')).toEqual(['along', 'cause', 'along']);
  expect(roles([2, 24, 24], 'timeout_ms is 120', DOCUMENTS)).toEqual(['along', 'along', 'cause']);
});

test('without such evidence, no config is called the cause', () => {
  const open = ['along', 'suspect', 'suspect'];
  expect(roles([2, 24, 24], 'shop.limits-2 is bad', DOCUMENTS)).toEqual(open);
  expect(roles([2, 24, 24], 'timeout_ms is too short for the items', DOCUMENTS)).toEqual(open);
  expect(roles([2, 24, 24], 'timeout_ms is 120', { ...DOCUMENTS, 'shop.limits': undefined })).toEqual(open);
});

test('only a shared reason makes a group, whose cause comes first', () => {
  const all = KEYS.map((key, at) => ({ key, instances: at + 1, reason: at === 1 ? 'other' : 'bad' }));
  const shared = ['shop.service', 'shop.flags'];
  expect(all.map((one) => blameOf(one, all, new Map()).group)).toEqual([shared, ['shop.limits'], shared]);
});
