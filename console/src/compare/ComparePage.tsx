// Two environments side by side, and the promotion of chosen keys.
import { useState, type ReactElement } from 'react';
import { useEnvironmentList, useEnvironments } from '../api/queries';
import type { Schemas } from '../api/request';
import { useQueryString } from '../shell/links';
import { Button, Field, Select } from '../ui/controls';
import { FilterField, useFilterText } from '../ui/FilterField';
import { isProduction } from '../ui/format';
import { PageHead } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { Differences } from './Differences';
import './compare.css';

/** Staging and production if there are such, or else the last two environments. */
function usualPair(environments: Schemas['Environment'][]): [string, string] {
  const names = environments.map(({ name }) => name);
  const to = names.find(isProduction) ?? names.at(-1) ?? '';
  const others = names.filter((name) => name !== to);
  return [others.find((name) => name.startsWith('stag')) ?? others.at(-1) ?? '', to];
}

export default function ComparePage({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const list = useEnvironmentList(project);
  const environments = useEnvironments(project);
  const [typed, setTyped] = useState(get('prefix'));
  const [usualFrom, usualTo] = usualPair(environments);
  const from = get('from') || usualFrom;
  const to = get('to') || usualTo;
  const prefix = useDebounced(get('prefix'), 150);
  const text = useFilterText();
  const options = environments.map(({ name }) => name);
  return (
    <>
      <PageHead
        title="Compare"
        summary="A promotion applies the changes of the source. Values that only the target changed stay."
      />
      <div className="filters">
        <Select
          label="Source"
          value={from}
          options={options}
          onChange={(event) => set({ from: event.target.value, to })}
        />
        <Button icon="compare" aria-label="Swap source and target" onClick={() => set({ from: to, to: from })} />
        <Select
          label="Target"
          value={to}
          options={options}
          onChange={(event) => set({ from, to: event.target.value })}
        />
        <Field
          label="Key prefix"
          type="search"
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            set({ prefix: event.target.value.trim() });
          }}
        />
        <FilterField searched="Key, field or value" />
      </div>
      {from && to && from !== to ? (
        <Differences key={`${from} ${to}`} sides={{ project, from, to, prefix }} text={text} />
      ) : (
        <Loaded query={list}>
          {() => (
            <Empty title="Choose two environments">
              If the project has only one, create another on the page Configs.
            </Empty>
          )}
        </Loaded>
      )}
    </>
  );
}
