/** Remembers the route that each path has last matched, for a request that is refused before the router. */

import { pathHashOf } from './names.js';

const PATHS_MAX = 1000;
const PATTERNS_MAX = 1000;

export interface Match {
  name: string;
  /** Since it was last spared. Moving it to the end of the map at each use would cost far more. */
  isUsed: boolean;
}

export class PathMemory {
  /** By the hash of the method and the path. The first is the next to be forgotten. */
  readonly #matches = new Map<number, Match>();
  /** By method and pattern. A name that is put together anew would have to be hashed anew. */
  readonly #names = new Map<string, Map<string, string>>();

  get isEmpty(): boolean {
    return this.#matches.size === 0;
  }

  /** Returns the name of the route. */
  remember(method: string, target: string, pattern: string): string {
    const name = this.#nameOf(method, pattern);
    const hash = pathHashOf(method, target);
    const match = this.#matches.get(hash);
    if (match) {
      match.name = name;
      match.isUsed = true;
    } else {
      if (this.#matches.size >= PATHS_MAX) this.#forgetOne();
      this.#matches.set(hash, { name, isUsed: false });
    }
    return name;
  }

  recall(method: string, target: string): string | undefined {
    const match = this.#matches.get(pathHashOf(method, target));
    if (match) match.isUsed = true;
    return match?.name;
  }

  save(): [number, Match][] {
    return [...this.#matches];
  }

  restore(saved: [number, Match][]): void {
    for (const [hash, match] of saved) this.#matches.set(hash, match);
  }

  #nameOf(method: string, pattern: string): string {
    let names = this.#names.get(method);
    if (!names || names.size > PATTERNS_MAX) this.#names.set(method, (names = new Map<string, string>()));
    let name = names.get(pattern);
    if (!name) names.set(pattern, (name = `${method} ${pattern}`));
    return name;
  }

  #forgetOne(): void {
    for (const [hash, match] of this.#matches) {
      this.#matches.delete(hash);
      if (!match.isUsed) return;
      match.isUsed = false;
      this.#matches.set(hash, match);
    }
  }
}
