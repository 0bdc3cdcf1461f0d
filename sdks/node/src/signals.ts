/** Counts the good and bad events of the application, for its reports. */

import type { Log } from './log.js';
import { loggedErrors } from './logged-errors.js';
import { LABEL_NAME } from './settings.js';

const SIGNALS_MAX = 8;
export const FLAGS = 'flags';
/** The signals of the job timer and of flags, which do not count towards the limit. */
const EXTRA_SIGNALS = ['job', FLAGS];
export const LOGS = 'logs';

export type SignalCounts = Record<string, { total: number; bad: number }>;

export class Signals {
  readonly #counts = new Map<string, SignalCounts[string]>();
  readonly #errorsAtStart = loggedErrors() ?? 0;
  /** The entry of `FLAGS`, whose lookup would take a large share of an evaluation. */
  #flags: SignalCounts[string] | undefined;

  constructor(private readonly log: Log) {}

  observe(name: string, ok: boolean): void {
    const count = name === FLAGS ? (this.#flags ??= this.#counts.get(name)) : this.#counts.get(name);
    if (name === LOGS && loggedErrors() !== undefined) {
      this.log.warnOnce('signal', `the signal "${name}" is dropped: the client counts it`);
    } else if (count) {
      count.total++;
      if (!ok) count.bad++;
    } else if (this.#hasRoomFor(name) && LABEL_NAME.test(name)) {
      this.#counts.set(name, { total: 1, bad: ok ? 0 : 1 });
    } else {
      const rule = `an instance has at most ${SIGNALS_MAX} signals, whose names match ${LABEL_NAME.source}`;
      this.log.warnOnce('signal', `the signal "${name}" is dropped: ${rule}`);
    }
  }

  read(): SignalCounts {
    return Object.fromEntries([...this.#counts].map(([name, count]) => [name, { ...count }]));
  }

  /** The counts, with the signal `logs` if the process counts it and a node has room for it. */
  report(goodLogEvents: number): SignalCounts {
    const errors = loggedErrors();
    if (errors === undefined) return this.read();
    // The application may have observed this name before.
    this.#counts.delete(LOGS);
    const bad = errors - this.#errorsAtStart;
    return { ...this.read(), ...(this.#hasRoomFor(LOGS) && { [LOGS]: { total: bad + goodLogEvents, bad } }) };
  }

  #hasRoomFor(name: string): boolean {
    const extras = EXTRA_SIGNALS.filter((extra) => this.#counts.has(extra));
    return EXTRA_SIGNALS.includes(name) || this.#counts.size - extras.length < SIGNALS_MAX;
  }
}
