import { expect, test } from 'vitest';
import { ratesOf, withPoll, type Counting, type Poll } from './rates';

function instance(id: string, total: number, bad: number, boot_id = 'first'): Counting {
  return {
    id,
    credential: 'key',
    boot_id,
    state: 'current',
    labels: { service: 'web' },
    signals: { http: { total, bad } },
  };
}

function counts(...polls: [seconds: number, ...instances: Counting[]][]): number[][] {
  const kept = polls.reduce<Poll[]>((all, [at, ...instances]) => withPoll(all, { at: at * 1000, instances }), []);
  return ratesOf(kept).map(({ total, bad }) => [total, bad]);
}

test('a rate has only the events of the window', () => {
  expect(counts([0, instance('a', 9000, 9)])).toEqual([[0, 0]]);
  expect(counts([0, instance('a', 0, 0)], [20, instance('a', 9000, 9)], [40, instance('a', 9100, 29)])).toEqual([
    [100, 20],
  ]);
});

test('a restart, a further page and an older report add no events', () => {
  const restarted = instance('a', 500, 0, 'second');
  const paged = instance('b', 9000, 9000);
  expect(counts([0, instance('a', 100, 0)], [2, instance('a', 110, 2)], [4, restarted, paged])).toEqual([[10, 2]]);
  expect(counts([0, instance('a', 100, 5)], [2, instance('a', 90, 4)])).toEqual([[0, 0]]);
});
