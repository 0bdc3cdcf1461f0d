/** Decides which keys a report names as used, so that each is named once a day. It does no I/O. */

const USED_MAX = 200;
const DAY_MS = 86_400_000;

export interface DueKeys {
  /** As many as fit in a report, sorted. */
  readonly keys: readonly string[];
  readonly overflows: boolean;
  /** Records that a node has accepted a report with these keys. */
  markNamed(): void;
}

export class UsedKeys {
  /** Counts the reports. Within one round, a second `noteRead` of a key changes nothing. */
  round = 0;
  #day = 0;
  /** The reads since the last report. */
  readonly #recent = new Set<string>();
  /** The reads of this day, and earlier ones that were never named. */
  #today = new Set<string>();
  #named = new Set<string>();

  /** `heldKeys` gives the keys that are in use on every day. */
  constructor(
    private readonly heldKeys: () => string[],
    private readonly isStable: (key: string) => boolean,
    private readonly clock: () => number = () => Date.now(),
  ) {}

  noteRead(key: string): void {
    this.#recent.add(key);
  }

  due(): DueKeys {
    const day = Math.floor(this.clock() / DAY_MS);
    if (day !== this.#day) {
      this.#today = new Set(this.#unnamed(this.#today));
      this.#named = new Set();
      this.#day = day;
    }
    for (const key of this.#recent) this.#today.add(key);
    this.#recent.clear();
    this.round++;

    const due = this.#unnamed(new Set([...this.#today, ...this.heldKeys()])).sort();
    const keys = due.slice(0, USED_MAX);
    // A response that arrives after `repeat` or on the next day marks a set that no longer counts.
    const named = this.#named;
    return { keys, overflows: due.length > USED_MAX, markNamed: () => keys.forEach((key) => named.add(key)) };
  }

  /** Makes the keys of this day due again, because the node that has them may have died. */
  repeat(): void {
    this.#named = new Set();
  }

  #unnamed(keys: Set<string>): string[] {
    return [...keys].filter((key) => !this.#named.has(key) && this.isStable(key));
  }
}
