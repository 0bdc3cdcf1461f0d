// The draft of an edit. It stays in the storage of the tab until it is saved or discarded, so it survives a reload
// and a new sign-in.
import { useState } from 'react';

interface DraftState<T> {
  draft?: T;
  /** Does both of the next two. */
  setDraft: (next?: T) => void;
  /** Changes the draft only in memory. */
  hold: (next?: T) => void;
  /** Changes only what a reload finds. */
  store: (next?: T) => void;
  /** Whether the storage had room. */
  isKept: boolean;
}

export function useDraft<T>(id: string): DraftState<T> {
  const name = `draft ${id}`;
  const [draft, hold] = useState<T | undefined>(() => JSON.parse(sessionStorage.getItem(name) ?? 'null') ?? undefined);
  const [isKept, setKept] = useState(true);
  const store = (next?: T): void => {
    sessionStorage.removeItem(name);
    try {
      if (next !== undefined) sessionStorage.setItem(name, JSON.stringify(next));
      setKept(true);
    } catch {
      setKept(false);
    }
  };
  const setDraft = (next?: T): void => {
    store(next);
    hold(next);
  };
  return { draft, setDraft, hold, store, isKept };
}
