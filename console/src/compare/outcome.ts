// What becomes of each key of a promotion.
import type { Schemas } from '../api/request';

export type Promotion = Schemas['Promotion'] & { keys: string[] };

export interface Outcome {
  changed: string[];
  /** Unchanged, and the user kept values of the target in them. */
  kept: string[];
  /** Unchanged, although the user decided nothing. */
  idle: string[];
}

export function outcomeOf({ keys, to, keep = [] }: Promotion, effects: Schemas['Effect'][] = []): Outcome {
  // A promotion also records a version in which no value changes. Its diff is empty.
  const written = new Set(
    effects
      .filter(({ text }) => text !== '')
      .filter(({ kind, action, name }) => kind === 'config' && action !== 'unchanged' && name.split('/')[1] === to)
      .map(({ name }) => name.split('/').slice(2).join('/')),
  );
  const decided = new Set(keep.map(({ key }) => key));
  const rest = keys.filter((key) => !written.has(key));
  return {
    changed: keys.filter((key) => written.has(key)),
    kept: rest.filter((key) => decided.has(key)),
    idle: rest.filter((key) => !decided.has(key)),
  };
}
