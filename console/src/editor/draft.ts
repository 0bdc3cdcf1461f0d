// The draft of an edit. It stays in the storage of the tab until it is saved or discarded, so it survives a reload
// and a new sign-in. What may not be stored, or has no room, stays in memory while the user visits other pages.
import { useState } from 'react';
import { useActor } from '../api/session';

export interface Found<T> {
  draft?: T;
  /** Whether the draft has edits that are only in memory. */
  isUnstored: boolean;
  /** Whether it had such edits, and a reload has lost them. */
  isLost: boolean;
}

interface DraftState<T> extends Found<T> {
  /** Does both of the next two. */
  setDraft: (next?: T) => void;
  /** Changes the draft only in memory. */
  hold: (next?: T) => void;
  /** Changes only what a reload finds. */
  store: (next?: T) => void;
  /** Whether the storage had room. */
  isKept: boolean;
}

/** The prefix of a draft in the storage. */
const STORED = 'draft ';
/** The prefix of the mark that a draft has later edits. */
const UNSTORED = 'unstored ';

/** A draft in memory may have secrets, so only its author gets it. */
const held = new Map<string, { actor: string; draft: unknown }>();

function write(name: string, text?: string): boolean {
  sessionStorage.removeItem(name);
  try {
    if (text !== undefined) sessionStorage.setItem(name, text);
    return true;
  } catch {
    return false;
  }
}

export function findDraft<T>(id: string, actor: string): Found<T> {
  const stored = sessionStorage.getItem(STORED + id);
  const isMarked = sessionStorage.getItem(UNSTORED + id) !== null;
  // Signing out empties the storage.
  if (held.get(id)?.actor !== actor || (stored === null && !isMarked)) held.delete(id);
  const own = held.get(id);
  if (own) return { draft: own.draft as T, isUnstored: isMarked, isLost: false };
  return { draft: JSON.parse(stored ?? 'null') ?? undefined, isUnstored: false, isLost: isMarked };
}

/** The ids with this start that have a draft, or have lost one. */
export function draftIds(start: string): string[] {
  const ids = Object.keys(sessionStorage).flatMap((name) =>
    [STORED, UNSTORED].filter((prefix) => name.startsWith(prefix + start)).map((prefix) => name.slice(prefix.length)),
  );
  return [...new Set(ids)].sort();
}

export function removeDraft(id: string): void {
  held.delete(id);
  for (const prefix of [STORED, UNSTORED]) write(prefix + id);
}

export function useDraft<T>(id: string): DraftState<T> {
  const actor = useActor();
  const [found, setFound] = useState(() => findDraft<T>(id, actor));
  const [isKept, setKept] = useState(true);
  const hold = (draft?: T): void => {
    if (draft === undefined) removeDraft(id);
    else {
      held.set(id, { actor, draft });
      write(UNSTORED + id, '');
    }
    setFound(({ isLost }) => ({ draft, isUnstored: draft !== undefined, isLost }));
  };
  const store = (next?: T): void => {
    const hasRoom = write(STORED + id, JSON.stringify(next));
    write(UNSTORED + id, hasRoom ? undefined : '');
    setKept(hasRoom);
    setFound((last) => ({ ...last, isUnstored: !hasRoom }));
  };
  const setDraft = (next?: T): void => {
    hold(next);
    store(next);
  };
  return { ...found, setDraft, hold, store, isKept };
}
