// The differences of two environments as a table, with their count and the choice of keys to promote.
import { Fragment, useMemo, useState, type ReactElement } from 'react';
import { useReviewRefusals } from '../api/queries';
import { Button, Checkbox, EnvironmentBadge } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { counted } from '../ui/format';
import { Empty, Loaded } from '../ui/states';
import { compareCall, isPromotable, useComparison, type DifferingConfig, type Sides } from './comparison';
import { ConfigRows } from './ConfigRows';
import { promote } from './promote';
import { matchesValue, type ValueDifference } from './values';

const PAGE_SIZE = 150;

interface Match {
  config: DifferingConfig;
  values: ValueDifference[];
}

function countOf(configs: { values: ValueDifference[] }[]): string {
  const total = configs.reduce((sum, { values }) => sum + values.length, 0);
  return `${counted(total, 'difference')} in ${counted(configs.length, 'config')}`;
}

const promotableKeys = (configs: DifferingConfig[]): string[] =>
  configs.filter(isPromotable).map(({ item }) => item.key);

function Head({ sides: { from, to } }: { sides: Sides }): ReactElement {
  return (
    <thead>
      <tr>
        <th scope="col">Config</th>
        <th scope="col">Field</th>
        <th scope="col">
          − <EnvironmentBadge name={to} />
        </th>
        <th scope="col">
          + <EnvironmentBadge name={from} />
        </th>
        <th scope="col">
          <span className="unseen">Actions</span>
        </th>
      </tr>
    </thead>
  );
}

export function Differences({ sides, text }: { sides: Sides; text: string }): ReactElement {
  const { project, from, to, prefix } = sides;
  const comparison = useComparison(sides);
  const [chosen, setChosen] = useState<string[]>([]);
  const [count, setCount] = useState(PAGE_SIZE);
  const refusal = useReviewRefusals({ project, environment: to, key: chosen[0] })('config:document:write');

  const matches = useMemo(() => {
    const matchOf = (config: DifferingConfig): Match => ({
      config,
      values: text ? config.values.filter((value) => matchesValue(text, config.item.key, value)) : config.values,
    });
    return (comparison.data ?? []).map(matchOf).filter(({ values }) => values.length > 0);
  }, [comparison.data, text]);
  const listed = matches.slice(0, count);
  const firstIdle = listed.find(({ config }) => !isPromotable(config));

  // A choice outlasts the filter, so that the user can find one key after the other.
  const promotable = new Set(promotableKeys(comparison.data ?? []));
  const keys = new Set(chosen.filter((key) => promotable.has(key)));
  const offered = promotableKeys(matches.map(({ config }) => config));
  const unlisted = keys.size - listed.filter(({ config }) => keys.has(config.item.key)).length;
  const choose = (some: string[], isChosen: boolean): void =>
    setChosen(isChosen ? [...new Set([...keys, ...some])] : [...keys].filter((key) => !some.includes(key)));

  const table = (
    <div className="panel differences">
      <table aria-label="Differing values">
        <Head sides={sides} />
        {listed.map((match) => {
          const { key } = match.config.item;
          return (
            <Fragment key={key}>
              {match === firstIdle && (
                <tbody>
                  <tr>
                    <td colSpan={5} className="idle">
                      Nothing to promote: {from} has no layer of its own for the following configs.
                    </td>
                  </tr>
                </tbody>
              )}
              <ConfigRows
                sides={sides}
                config={match.config}
                matching={match.values}
                isChosen={keys.has(key)}
                onChoose={(isChosen) => choose([key], isChosen)}
              />
            </Fragment>
          );
        })}
      </table>
    </div>
  );

  return (
    <Loaded query={comparison}>
      {(all) =>
        all.length === 0 ? (
          <Empty title={`${from} and ${to} get the same documents${prefix && ` under ${prefix}`}`}>
            Only configs that you may read are compared. Change a config in {from}, and promote it from here.
          </Empty>
        ) : (
          <>
            <div className="row choosing">
              <Checkbox
                label={text ? 'Choose all that match' : 'Choose all'}
                checked={offered.length > 0 && offered.every((key) => keys.has(key))}
                onChange={(event) => choose(offered, event.target.checked)}
              />
              <span className="muted push" role="status">
                {text ? `Found ${countOf(matches)}, of ${countOf(all)}.` : `${countOf(all)}.`}
                {unlisted > 0 && ` Not shown: ${counted(unlisted, 'chosen key')}.`}
              </span>
              <CopyAs
                call={compareCall(sides)}
                command={['diff', '--from', to, '--to', from, ...(prefix ? [prefix] : []), '-p', project]}
              />
              <Button
                tone="primary"
                refusal={keys.size === 0 ? 'Choose the keys to promote.' : refusal}
                onClick={() => void promote(project, { from, to, keys: [...keys] }, () => setChosen([]))}
              >
                Promote {keys.size > 0 && counted(keys.size, 'key')} to {to}
              </Button>
            </div>
            {listed.length > 0 ? (
              table
            ) : (
              <Empty title="No difference matches">
                The filter searches keys, and the fields and values that differ. It does not search secrets.
              </Empty>
            )}
            {matches.length > count && (
              <div className="row">
                <Button onClick={() => setCount(count + PAGE_SIZE)}>Show more</Button>
                <span className="muted">The first {counted(count, 'config')} are shown.</span>
              </div>
            )}
          </>
        )
      }
    </Loaded>
  );
}
