// Who reads and who rejects each config, from the counts of the live instances.
import type { Schemas } from '../api/request';

export type ByKey = Schemas['InstancesByKey'];

export interface Rejection {
  environment: string;
  key: string;
  reason: string;
  /** Such as "3 of 36 instances reject it". */
  summary: string;
  /** Such as "3 of 36". */
  share: string;
}

/** The instances that read a key. It is a lower bound if the counts are `truncated`. */
export function readersOf({ keys, prefixes }: ByKey, key: string): number {
  const all = [...keys.filter((one) => one.key === key), ...prefixes.filter(({ prefix }) => key.startsWith(prefix))];
  return all.reduce((sum, { instances }) => sum + instances, 0);
}

export function rejectionsOf(environment: string, counts: ByKey | undefined): Rejection[] {
  if (!counts) return [];
  return counts.rejections.map(({ key, instances, reason }) => {
    const readers = readersOf(counts, key);
    // An instance may reject a key that it does not list.
    const total = counts.truncated || readers < instances ? undefined : readers;
    const share = instances.toLocaleString('en') + (total ? ` of ${total.toLocaleString('en')}` : '');
    const summary = `${share} instance${(total ?? instances) === 1 ? '' : 's'} reject${instances === 1 ? 's' : ''} it`;
    return { environment, key, reason, summary, share };
  });
}
