// Who reads and who rejects each config, from the counts of the live instances.
import type { Schemas } from '../api/request';
import { blameOf, type Blame } from './blame';

export type ByKey = Schemas['InstancesByKey'];

export interface Rejection extends Blame {
  environment: string;
  key: string;
  reason: string;
  /** Such as "3 of 36 instances reject it". */
  summary: string;
  instances: number;
}

/** The instances that read a key. It is a lower bound if the counts are `truncated`. */
export function readersOf({ keys, prefixes }: ByKey, key: string): number {
  const all = [...keys.filter((one) => one.key === key), ...prefixes.filter(({ prefix }) => key.startsWith(prefix))];
  return all.reduce((sum, { instances }) => sum + instances, 0);
}

export function rejectionsOf(
  environment: string,
  counts: ByKey | undefined,
  documents = new Map<string, string | undefined>(),
): Rejection[] {
  if (!counts) return [];
  return counts.rejections.map((one) => {
    const { key, instances, reason } = one;
    const readers = readersOf(counts, key);
    // An instance may reject a key that it does not list.
    const total = counts.truncated || readers < instances ? undefined : readers;
    const share = instances.toLocaleString('en') + (total ? ` of ${total.toLocaleString('en')}` : '');
    const summary = `${share} instance${(total ?? instances) === 1 ? '' : 's'} reject${instances === 1 ? 's' : ''} it`;
    return { environment, key, reason, summary, instances, ...blameOf(one, counts.rejections, documents) };
  });
}

/** One rejection for each reason: that of its likely cause. */
export function leading(rejections: Rejection[]): Rejection[] {
  return rejections.filter(({ key, group }) => key === group[0]);
}
