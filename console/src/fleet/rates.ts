// The recent error rates of services. Instances count since their start, so a rate needs two reports of one process.
import type { Schemas } from '../api/request';

export type Counting = Pick<Schemas['Instance'], 'id' | 'credential' | 'boot_id' | 'labels' | 'signals' | 'state'>;

export const WINDOW_SECONDS = 30;
/** The errors that an application logs. Its total includes seconds, so it is no amount of work. */
export const LOGS_SIGNAL = 'logs';

export interface Poll {
  /** In milliseconds. */
  at: number;
  instances: Counting[];
}

export interface Rate {
  /** Empty for instances without the label `service`. */
  service: string;
  signal: string;
  total: number;
  bad: number;
}

/** The polls of the window that ends with `next`. */
export function withPoll(polls: Poll[], next: Poll): Poll[] {
  return [...polls.filter(({ at }) => next.at - at <= WINDOW_SECONDS * 1000), next];
}

/** The events between the first and the last poll that lists a process. */
export function ratesOf(polls: Poll[]): Rate[] {
  const spans = new Map<string, [first: Counting, last: Counting]>();
  for (const one of polls.flatMap(({ instances }) => instances).filter(({ state }) => state !== 'lost')) {
    const process = JSON.stringify([one.credential, one.id, one.boot_id]);
    spans.set(process, [spans.get(process)?.[0] ?? one, one]);
  }
  const rates = new Map<string, Rate>();
  for (const [first, last] of spans.values()) {
    for (const [signal, after] of Object.entries(last.signals ?? {})) {
      const service = last.labels.service ?? '';
      const before = first.signals?.[signal];
      const name = `${service}\n${signal}`;
      const rate = rates.get(name) ?? { service, signal, total: 0, bad: 0 };
      rates.set(name, rate);
      const total = after.total - (before?.total ?? 0);
      const bad = after.bad - (before?.bad ?? 0);
      // Another node may answer with an older report.
      if (total < 0 || bad < 0) continue;
      rate.total += total;
      rate.bad += bad;
    }
  }
  return [...rates].sort(([a], [b]) => a.localeCompare(b)).map(([, rate]) => rate);
}
