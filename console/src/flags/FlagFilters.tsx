// The filters of the list of flags, which are parameters of the URL.
import { useMemo, type ReactElement } from 'react';
import { useQueryString } from '../shell/links';
import { Select } from '../ui/controls';
import { FilterField, useFilterText } from '../ui/FilterField';
import { UseSelect } from '../uses/parts';
import { AGES, STATES, type FlagFilter } from './filter';

/** Nothing, if no filter is set. An unknown state or age counts as "Any", which its field then shows. */
export function useFlagFilter(): FlagFilter | undefined {
  const { get } = useQueryString();
  const text = useFilterText();
  const state = STATES.find(([value]) => value === get('state'))?.[0] ?? '';
  const age = AGES.find(([value]) => value === get('age'))?.[0] ?? '';
  return useMemo(() => (text || state || age ? { text, state, age } : undefined), [text, state, age]);
}

export function FlagFilters({ environments }: { environments: string[] }): ReactElement {
  const { get, set } = useQueryString();
  return (
    <div className="filters">
      <FilterField searched="Key, description or metadata" />
      <Select
        label="Environment"
        value={get('env')}
        options={[['', 'All'], ...environments]}
        onChange={(event) => set({ env: event.target.value })}
      />
      <Select
        label="State"
        value={get('state')}
        options={[['', 'Any'], ...STATES]}
        onChange={(event) => set({ state: event.target.value })}
      />
      <UseSelect />
      <Select
        label="Last change"
        value={get('age')}
        options={[['', 'Any'], ...AGES.map(([value, text]): [string, string] => [value, text])]}
        onChange={(event) => set({ age: event.target.value })}
      />
    </div>
  );
}
