// The groups of a rollout, with a square for each instance and their measures, and the instances that matter by name.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import type { Schemas } from '../api/request';
import { fleetHref } from '../shell/links';
import { Badge, EnvironmentBadge } from '../ui/controls';
import { counted } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { Notice } from '../ui/states';
import { Comparison } from './Comparison';
import { Measures } from './Measures';
import { RouteText } from './RouteText';
import { Signals } from './Signals';

type Progress = Schemas['Rollout'];
type State = keyof Schemas['CohortCounts'];

export const FAILED: State[] = ['rejected', 'restarted', 'lost'];
const COHORT: State[] = [...FAILED, 'applied', 'pending'];
const STATES: State[] = [...COHORT, 'sick', 'stable'];
const LOOKS: Record<State, [words: string, icon?: IconName]> = {
  rejected: ['rejected it', 'close'],
  restarted: ['restarted', 'restart'],
  lost: ['went silent', 'missing'],
  applied: ['applied it', 'check'],
  pending: ['not ready', 'clock'],
  sick: ['sick before it', 'alert'],
  stable: ['on the stable config'],
};
/** After a stop, the counts describe that moment. These replace the words that would read as the present. */
const PAST_WORDS: Partial<Record<State, string>> = {
  applied: 'had applied it',
  pending: 'had not answered',
  stable: 'stayed on the stable config',
};
/** The states of signals and measures. */
const HARMS = ['failing', 'worse'];
const DOUBTS = ['shared', 'warning'];
/** In a larger fleet, a square stands for several instances. */
const SQUARES_MAX = 200;
/** More instances of a list than this are folded away. */
const NAMED_MAX = 5;

const sum = ({ counts }: Progress, states: State[]): number =>
  states.reduce((all, state) => all + (counts[state] ?? 0), 0);

/** The number of instances in the cohort, and of all that read a changed key. */
export function reach(rollout: Progress): [cohort: number, all: number] {
  return [sum(rollout, COHORT), sum(rollout, STATES)];
}

interface Drawing {
  /** The number of instances per square. */
  scale: number;
  hasStopped: boolean;
  /** Whether the change is stable already, so that the instances without it have the earlier configs. */
  isApplied: boolean;
}

interface SquaresProps extends Drawing {
  counts: Progress['counts'];
  /** Whether the cohort does worse with the change. */
  isHarmed?: boolean;
}

function Squares({ counts, scale, hasStopped, isApplied, isHarmed }: SquaresProps): ReactElement {
  // A green tick would say that an instance is well.
  const lookOf = (state: State): [className: string, icon?: IconName] => {
    if (state === 'applied' && isHarmed) return ['harmed', 'alert'];
    return state === 'applied' && hasStopped ? ['reached'] : [state, LOOKS[state][1]];
  };
  const words = (state: State): string => {
    if (state === 'stable' && isApplied) return `${hasStopped ? 'stayed ' : ''}on the earlier config`;
    return (hasStopped ? PAST_WORDS[state] : undefined) ?? LOOKS[state][0];
  };
  const present = STATES.map((state) => ({ state, count: counts[state] ?? 0 })).filter(({ count }) => count > 0);
  const squares = present.flatMap(({ state, count }) => {
    const [className, icon] = lookOf(state);
    return Array.from({ length: Math.ceil(count / scale) }, (_, at) => (
      <span key={`${state} ${at}`} className={`square ${className}`} title={words(state)}>
        {icon && <Icon name={icon} />}
      </span>
    ));
  });
  return (
    <>
      <div className="squares" aria-hidden="true">
        {squares}
      </div>
      <ul className="row tally">
        {present.map(({ state, count }) => (
          <li key={state} className={lookOf(state)[0]}>
            <strong>{count.toLocaleString('en')}</strong> {words(state)}
          </li>
        ))}
      </ul>
    </>
  );
}

interface GroupProps extends Drawing {
  group: Schemas['CohortGroup'];
  hasEnded: boolean;
}

function Group({ group, scale, hasStopped, isApplied, hasEnded }: GroupProps): ReactElement {
  const { name, environment, keys, share, counts, untested, signals, measures = [], failed_route } = group;
  const isHarmed = !!failed_route || [...signals, ...measures].some(({ state }) => HARMS.includes(state));
  // After a stop, only what may explain it stands above the change itself.
  const isShown = ({ state }: { state: string }): boolean => !hasStopped || [...HARMS, ...DOUBTS].includes(state);
  const foldedCount = [...signals, ...measures].filter((one) => !isShown(one)).length;
  const hasEarlierRate = signals.some(({ earlier_rate }) => typeof earlier_rate === 'number');
  const evidence = (filter: typeof isShown): ReactElement => (
    <>
      <Signals signals={signals.filter(filter)} />
      <Measures measures={measures.filter(filter)} hasEnded={hasEnded} hasEarlierRate={hasEarlierRate} />
    </>
  );
  return (
    <div className="cohort-group" role="group" aria-label={`${name} in ${environment}`}>
      <div className="cohort">
        <div className="row">
          <h3>{name}</h3>
          <EnvironmentBadge name={environment} />
          <small>
            receives {keys.join(', ')} · the stage {hasStopped ? 'took' : 'takes'} {share.toLocaleString('en')}
          </small>
          {untested && <Badge tone="warn">untested: all {hasStopped ? 'were' : 'are'} sick</Badge>}
        </div>
        <Squares counts={counts} scale={scale} hasStopped={hasStopped} isApplied={isApplied} isHarmed={isHarmed} />
        {failed_route && (
          <div className="row">
            <Badge tone="bad">failed route</Badge> <RouteText text={failed_route} />
          </div>
        )}
      </div>
      <Comparison group={group} hasEnded={hasEnded} />
      {evidence(isShown)}
      {foldedCount > 0 && (
        <details>
          <summary>{counted(foldedCount, 'measure')} that did not stop it</summary>
          <div className="cohort-group">{evidence((one) => !isShown(one))}</div>
        </details>
      )}
    </div>
  );
}

interface ListProps {
  project: string;
  label: string;
  items: Progress['instances'];
}

function Names({ project, label, items }: ListProps): ReactElement {
  const isMixed = new Set(items.map(({ environment }) => environment)).size > 1;
  return (
    <ul className="named" aria-label={label}>
      {items.map(({ id, environment, state, reason, group }, at) => (
        <li key={at} className="row">
          <Badge tone={FAILED.includes(state as State) ? 'bad' : undefined}>{state}</Badge>
          <Link href={fleetHref(project, { env: environment })}>
            <code>{id}</code>
          </Link>
          {group && <small>{group}</small>}
          {isMixed && <EnvironmentBadge name={environment} />}
          {reason && <p>{reason}</p>}
        </li>
      ))}
    </ul>
  );
}

function Roster({ project, label, items, children }: ListProps & { children?: ReactNode }): ReactNode {
  if (items.length === 0) return null;
  const rest = items.slice(NAMED_MAX);
  return (
    <div className="part">
      <h3>{label}</h3>
      {children}
      <Names project={project} label={label} items={items.slice(0, NAMED_MAX)} />
      {rest.length > 0 && (
        <details>
          <summary>{counted(rest.length, 'more instance')} by name</summary>
          <Names project={project} label={`${label}, continued`} items={rest} />
        </details>
      )}
    </div>
  );
}

interface Props extends Pick<Drawing, 'isApplied'> {
  project: string;
  rollout: Progress;
  /** Whether it or its guard was stopped. Only `still_running` and `not_recovered` then describe the present. */
  hasStopped: boolean;
}

export function Cohort({ project, rollout, hasStopped, isApplied }: Props): ReactElement {
  const { counts, instances, groups = [], still_running = [], not_recovered = [] } = rollout;
  const [, all] = reach(rollout);
  const scale = Math.max(1, Math.ceil(all / SQUARES_MAX));
  const having = (states: string[]): Progress['instances'] => instances.filter(({ state }) => states.includes(state));
  const inCohort = having(['applied', 'pending']);
  return (
    <>
      <Roster project={project} label="Still running the change" items={still_running} />
      <Roster project={project} label="Not recovered" items={not_recovered}>
        <Notice tone="warn">
          These instances are back on the stable configs, but still fail or hang. They may need a restart.
        </Notice>
      </Roster>
      <Roster
        project={project}
        label={hasStopped ? 'Instances that had failed' : 'Failed instances'}
        items={having(FAILED)}
      />
      {all + groups.length > 0 && (
        <div className="part">
          {hasStopped && <small>This is how the instances stood when it stopped.</small>}
          {groups.map((group, at) => (
            <Group
              key={at}
              group={group}
              hasEnded={rollout.phase === 'ended'}
              scale={scale}
              hasStopped={hasStopped}
              isApplied={isApplied}
            />
          ))}
          {groups.length === 0 && (
            <div className="cohort">
              <Squares counts={counts} scale={scale} hasStopped={hasStopped} isApplied={isApplied} />
            </div>
          )}
          {scale > 1 && <small>A square stands for up to {scale} instances.</small>}
          {inCohort.length > 0 && (
            <details>
              <summary>{counted(inCohort.length, 'instance')} of the cohort by name</summary>
              <Names project={project} label="Instances of the cohort" items={inCohort} />
            </details>
          )}
        </div>
      )}
      <Roster project={project} label="Sick before the change" items={having(['sick'])} />
    </>
  );
}
