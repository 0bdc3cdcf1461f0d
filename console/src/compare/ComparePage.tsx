// Two environments side by side, and the promotion of chosen keys.
import { useState, type ReactElement } from 'react';
import { useEnvironmentList, useEnvironments, usePaged, useReviewRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { useQueryString } from '../shell/links';
import { Badge, Button, Checkbox, EnvironmentBadge, Field, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { counted, isProduction } from '../ui/format';
import { PageHead, PagedList } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { promote } from './promote';
import { Difference } from './words';
import './compare.css';

/** Staging and production if there are such, or else the last two environments. */
function usualPair(environments: Schemas['Environment'][]): [string, string] {
  const names = environments.map(({ name }) => name);
  const to = names.find(isProduction) ?? names.at(-1) ?? '';
  const others = names.filter((name) => name !== to);
  return [others.find((name) => name.startsWith('stag')) ?? others.at(-1) ?? '', to];
}

function Differences({
  project,
  from,
  to,
  prefix,
}: Record<'project' | 'from' | 'to' | 'prefix', string>): ReactElement {
  // The target is on the left, so that a green line is what the source would bring.
  const call = request('get', '/projects/{project}/compare', {
    path: { project },
    query: { from: to, to: from, prefix: [prefix] },
  });
  const list = usePaged(call);
  const [chosen, setChosen] = useState<string[]>([]);
  const refusal = useReviewRefusals({ project, environment: to, key: chosen[0] })('config:document:write');
  const hasLayer = (item: Schemas['ConfigDifference']): boolean => (item.to?.version ?? 0) > 0;
  const promotable = list.items.filter(hasLayer).map(({ key }) => key);
  const keys = chosen.filter((key) => promotable.includes(key));
  return (
    <PagedList
      list={list}
      empty={
        <Empty title={`${from} and ${to} get the same documents${prefix && ` under ${prefix}`}`}>
          Only configs that you may read are compared. Change a config in {from}, and promote it from here.
        </Empty>
      }
    >
      {(items) => (
        <>
          <div className="row choosing">
            <Checkbox
              label={list.query.hasNextPage ? 'Choose all that are listed' : 'Choose all'}
              checked={keys.length > 0 && keys.length === promotable.length}
              onChange={(event) => setChosen(event.target.checked ? promotable : [])}
            />
            <span className="muted push">
              {list.query.hasNextPage && 'More than '}
              {counted(items.length, 'difference')}
            </span>
            <CopyAs
              call={call}
              command={['diff', '--from', to, '--to', from, ...(prefix ? [prefix] : []), '-p', project]}
            />
            <Button
              tone="primary"
              refusal={keys.length === 0 ? 'Choose the keys to promote.' : refusal}
              onClick={() => void promote(project, { from, to, keys }, () => setChosen([]))}
            >
              Promote {keys.length > 0 && counted(keys.length, 'key')} to {to}
            </Button>
          </div>
          <div className="sides" aria-hidden="true">
            <span>
              − <EnvironmentBadge name={to} />
            </span>
            <span>
              + <EnvironmentBadge name={from} />
            </span>
          </div>
          {items
            .toSorted((a, b) => Number(hasLayer(b)) - Number(hasLayer(a)))
            .map((item) => (
              <section key={item.key} className="panel difference" aria-label={item.key}>
                <header className="row">
                  <Checkbox
                    label={<code>{item.key}</code>}
                    disabled={!hasLayer(item)}
                    checked={keys.includes(item.key)}
                    onChange={(event) =>
                      setChosen(event.target.checked ? [...keys, item.key] : keys.filter((key) => key !== item.key))
                    }
                  />
                  {item.state !== 'different' && <Badge tone="warn">only in {item.to ? from : to}</Badge>}
                  {!hasLayer(item) && (
                    <small className="push">Nothing to promote: {from} has no layer of its own</small>
                  )}
                </header>
                <Difference project={project} from={from} to={to} item={item} />
              </section>
            ))}
        </>
      )}
    </PagedList>
  );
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
      </div>
      {from && to && from !== to ? (
        <Differences key={`${from} ${to}`} project={project} from={from} to={to} prefix={prefix} />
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
