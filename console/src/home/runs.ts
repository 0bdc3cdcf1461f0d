// Folds the runs of a feed, so that an import or a script does not hide all other changes.
import type { Schemas } from '../api/request';

export type Change = Pick<Schemas['FeedItem'], 'project' | 'created_by' | 'created_at'>;

/** A longer pause ends a run. */
const PAUSE_MAX_MS = 60_000;
const UNFOLDED_MAX = 4;
const SHOWN_OF_FOLDED = 2;

export interface FeedRow<T> {
  change: T;
  /** The number of older changes of its run that are left out. */
  folded: number;
}

const continues = (newer: Change, older: Change): boolean =>
  newer.project === older.project &&
  newer.created_by === older.created_by &&
  Date.parse(newer.created_at) - Date.parse(older.created_at) <= PAUSE_MAX_MS;

/** How many of the first `older` changes belong to the run of `newer`. */
export function restOfRun(newer: Change, older: Change[]): number {
  const end = older.findIndex((change, at) => !continues(older[at - 1] ?? newer, change));
  return end < 0 ? older.length : end;
}

/** A run is what one actor changes in one project without a pause. `changes` has the newest first. */
export function foldRuns<T extends Change>(changes: T[]): FeedRow<T>[] {
  const runs: T[][] = [];
  for (const change of changes) {
    const run = runs.at(-1);
    const newer = run?.at(-1);
    if (run && newer && continues(newer, change)) run.push(change);
    else runs.push([change]);
  }
  return runs.flatMap((run) => {
    const shown = run.length > UNFOLDED_MAX ? run.slice(0, SHOWN_OF_FOLDED) : run;
    return shown.map((change, at) => ({ change, folded: at === shown.length - 1 ? run.length - shown.length : 0 }));
  });
}
