// The text filter of a list, which is the parameter `q` of the URL.
import type { ReactElement } from 'react';
import { useQueryString } from '../shell/links';
import { Field } from './controls';
import { useDebounced } from './useDebounced';

/** The text of the filter, once the user pauses. */
export function useFilterText(): string {
  return useDebounced(useQueryString().get('q').trim(), 150);
}

/** `searched` names what the filter looks at. */
export function FilterField({ searched }: { searched: string }): ReactElement {
  const { get, set } = useQueryString();
  return (
    <Field
      label="Filter"
      type="search"
      size={30}
      placeholder={searched}
      value={get('q')}
      onChange={(event) => set({ q: event.target.value })}
    />
  );
}
