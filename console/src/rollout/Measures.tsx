// What a rollout has shown and what it has not: each measure of a group, with the cohort beside the stable instances.
import type { ReactElement, ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { harmsText, lookOf } from './measure';
import { MeasureChart } from './MeasureChart';
import './measures.css';

type Measure = Schemas['MeasureResult'];

const TONES: Record<string, 'good' | 'bad' | 'warn'> = {
  passing: 'good',
  worse: 'bad',
  warning: 'warn',
  untested: 'warn',
};

/** The states that are verdicts, which rest on data even if the server gives no value. */
const JUDGED = ['passing', 'worse', 'warning'];

const hasValues = (measure: Measure): boolean =>
  [measure, ...measure.history].some(({ cohort, stable }) => typeof (cohort ?? stable) === 'number');
const namesIn = (measures: Measure[], state: string): string[] =>
  measures.filter((one) => one.state === state).map(({ name }) => name);

function State({ state, hasEnded }: { state: string; hasEnded: boolean }): ReactElement {
  return <Badge tone={TONES[state]}>{state === 'pending' && hasEnded ? 'not judged' : state}</Badge>;
}

interface Context {
  hasEnded: boolean;
  /** Whether a signal shows an earlier error rate. That of `errors` is measured differently, and would contradict it. */
  hasEarlierRate: boolean;
}

function Tile({ measure, hasEnded, hasEarlierRate }: Context & { measure: Measure }): ReactElement {
  const { name, state, events, cohort, stable, earlier, history } = measure;
  const { meaning, format } = lookOf(name);
  const values = name === 'errors' && hasEarlierRate ? { cohort, stable } : { cohort, stable, before: earlier };
  return (
    <li className={state}>
      <div className="row">
        <strong>{name}</strong> <State state={state} hasEnded={hasEnded} />
      </div>
      <small title={`From ${counted(events, 'event')} of the cohort`}>{meaning}</small>
      <dl>
        {Object.entries(values).map(([side, value]) => (
          <div key={side} className={`of-${side}`}>
            <dt>{side}</dt> <dd>{typeof value === 'number' ? format(value) : 'no data'}</dd>
          </div>
        ))}
      </dl>
      <MeasureChart name={name} history={history} format={format} />
    </li>
  );
}

export function Measures({ measures, hasEnded, hasEarlierRate }: Context & { measures: Measure[] }): ReactNode {
  if (measures.length === 0) return null;
  const empty = measures.filter((one) => !hasValues(one));
  return (
    <ul className="measures" aria-label="Measures">
      {measures.filter(hasValues).map((measure) => (
        <Tile key={measure.name} measure={measure} hasEnded={hasEnded} hasEarlierRate={hasEarlierRate} />
      ))}
      {[...new Set(empty.map(({ state }) => state))].map((state) => (
        <li key={state} className="row without-data">
          <State state={state} hasEnded={hasEnded} />{' '}
          <small>
            {JUDGED.includes(state) ? 'Judged without a value to chart:' : 'No data for'}{' '}
            {namesIn(empty, state).join(', ')}.
          </small>
        </li>
      ))}
    </ul>
  );
}

/** What a passing rollout does not prove, for the top of its page. */
export function Caveats({ groups = [] }: { groups?: Schemas['CohortGroup'][] }): ReactNode {
  const caveats = groups.flatMap(({ name, environment, measures = [], routes_untested }, at) => {
    const warned = harmsText(namesIn(measures, 'warning'));
    const untested = harmsText(namesIn(measures, 'untested'), 'disjunction');
    if (!warned && !untested && !routes_untested) return [];
    return (
      <p key={at}>
        <strong>
          {name} in {environment}
        </strong>
        {warned && ` shows signs of ${warned}, which cannot stop this rollout.`}
        {untested &&
          `${warned && ' It'} is not tested for ${untested}: it has too little work, or nothing to compare with.`}
        {routes_untested && `${(warned || untested) && ' It'} has untested routes: its SDK is too old to report them.`}
      </p>
    );
  });
  if (caveats.length === 0) return null;
  return (
    <div className="part" role="group" aria-label="Warnings and untested measures">
      <Notice tone="warn">{caveats}</Notice>
    </div>
  );
}
