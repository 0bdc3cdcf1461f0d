/** The recent changes of the running configs, which decide the flags that are watched. */

const WATCH_MS = 15 * 60_000;

export interface TakenCandidate {
  readonly id: number;
  readonly takenAt: number;
  readonly flags: readonly string[];
  /** The share of the work that had failed before it, if most work had succeeded. */
  readonly earlierFailures: number | undefined;
}

export type SavedHistory = ReturnType<ChangeHistory['save']>;

export class ChangeHistory {
  /** The start of a process is no change. */
  changedAt: number | undefined;
  /** Those that run, and those that ran in the previous process until a state lacks them. */
  readonly candidates = new Map<number, TakenCandidate>();
  /** When each flag has last changed. */
  readonly #flags = new Map<string, number>();
  #candidateFlags = new Set<string>();
  #watchEndsAt = -Infinity;

  /** It is cheap, because each request asks. */
  watchesAny(now: number): boolean {
    return now < this.#watchEndsAt;
  }

  /** It needs no clock, because each evaluation asks. It may still hold when `watches` no longer does. */
  mayWatch(flag: string): boolean {
    return this.#flags.has(flag) || this.#candidateFlags.has(flag);
  }

  watches(flag: string, now: number): boolean {
    return now - (this.#flags.get(flag) ?? -Infinity) < WATCH_MS || this.#candidateFlags.has(flag);
  }

  noteChange(flags: readonly string[], now: number): void {
    this.changedAt = now;
    for (const [flag, changedAt] of this.#flags) if (now - changedAt >= WATCH_MS) this.#flags.delete(flag);
    for (const flag of flags) this.#flags.set(flag, now);
    this.#updateWatch();
  }

  addCandidate(candidate: TakenCandidate): void {
    this.candidates.set(candidate.id, candidate);
    this.#updateWatch();
  }

  removeCandidate(id: number): void {
    this.candidates.delete(id);
    this.#updateWatch();
  }

  save() {
    const flags = [...this.#flags].map(([flag, changedAt]) => ({ flag, changedAt }));
    return { changedAt: this.changedAt, candidates: [...this.candidates.values()], flags };
  }

  restore({ changedAt, candidates, flags }: SavedHistory): void {
    this.changedAt = changedAt;
    for (const candidate of candidates) this.candidates.set(candidate.id, candidate);
    for (const { flag, changedAt } of flags) this.#flags.set(flag, changedAt);
    this.#updateWatch();
  }

  #updateWatch(): void {
    this.#candidateFlags = new Set([...this.candidates.values()].flatMap(({ flags }) => flags));
    const lastChangeAt = [...this.#flags.values()].reduce((a, b) => Math.max(a, b), -Infinity);
    this.#watchEndsAt = this.#candidateFlags.size > 0 ? Infinity : lastChangeAt + WATCH_MS;
  }
}
