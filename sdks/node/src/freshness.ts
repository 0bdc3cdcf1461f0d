/** Whether the configs may be outdated because no node with a leader is heard. */

/** A move to another node takes less time, and is no outage. */
const OUTAGE_MS = 5000;

export class Freshness {
  /** The flag providers. They are called when `isStale` has changed. */
  readonly observers = new Set<() => void>();
  #isStale = false;
  #timer: NodeJS.Timeout | undefined;

  get isStale(): boolean {
    return this.#isStale;
  }

  noteLeader(): void {
    this.stopTimer();
    this.#set(false);
  }

  /** The stream is lost, or its node has no leader. */
  noteLoss(): void {
    this.#timer ??= setTimeout(() => this.markStale(), OUTAGE_MS).unref();
  }

  markStale(): void {
    this.#set(true);
  }

  stopTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #set(isStale: boolean): void {
    if (isStale === this.#isStale) return;
    this.#isStale = isStale;
    for (const observer of this.observers) observer();
  }
}
