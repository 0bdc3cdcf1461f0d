/** Counts the good and bad events of the application, for its reports. */

import type { Log } from './log.js';
import { LABEL_NAME } from './settings.js';

const SIGNALS_MAX = 8;

export class Signals {
  readonly counts = new Map<string, { total: number; bad: number }>();

  constructor(private readonly log: Log) {}

  observe(name: string, ok: boolean): void {
    const count = this.counts.get(name);
    if (count) {
      count.total++;
      if (!ok) count.bad++;
    } else if (this.counts.size < SIGNALS_MAX && LABEL_NAME.test(name)) {
      this.counts.set(name, { total: 1, bad: ok ? 0 : 1 });
    } else {
      const rule = `an instance has at most ${SIGNALS_MAX} signals, whose names match ${LABEL_NAME.source}`;
      this.log.warnOnce('signal', `the signal "${name}" is dropped: ${rule}`);
    }
  }
}
