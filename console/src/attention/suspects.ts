// Which change made a config bad. Instances only say that they reject it, so this is concluded from times and revisions.

interface Change {
  revision: number;
  created_at: string;
}

export interface Evidence {
  /** The newest revision that an instance has processed while it rejects the config; absent if none does. */
  processed?: number;
  /** When instances of the environment began to reject some config; absent if no alert says so yet. */
  since?: string;
  /** Whether each instance that rejects the config rejects another one too. */
  isAmongOthers?: boolean;
}

export interface Suspects<T> {
  changes: T[];
  /** Why the last change may be the wrong one to undo. Without a doubt, it is the only suspect. */
  doubt?: string;
}

/** `history` has the changes to the effective document, the newest first. */
export function suspectsOf<T extends Change>(history: T[], evidence: Evidence): Suspects<T> {
  const { processed, since, isAmongOthers } = evidence;
  if (processed === undefined) return { changes: [], doubt: 'No live instance rejects this config any more.' };
  if (history.length === 0) return { changes: [], doubt: 'The history no longer has the change.' };
  const upTo = (isOlder: (change: T) => boolean): T[] => history.slice(0, history.findIndex(isOlder) + 1 || undefined);
  const unseen = upTo(({ revision }) => revision <= processed);
  const later = upTo(({ created_at }) => !since || Date.parse(created_at) <= Date.parse(since));
  const changes = unseen.length > later.length ? unseen : later;
  if (unseen.length > 1)
    return { changes, doubt: 'The instances have not reported on the last change yet. It may be the fix already.' };
  // An instance that starts with one bad config rejects all that it reads.
  if (isAmongOthers)
    return { changes, doubt: 'Each of these instances rejects another config too. That one may be the cause.' };
  if (later.length > 1)
    return {
      changes,
      doubt: 'Instances rejected a config before the last change, so an earlier one may be the cause.',
    };
  return { changes };
}
