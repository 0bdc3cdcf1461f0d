// The instances of a rollout by state: a square for each, and the failed ones by name.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import type { Schemas } from '../api/request';
import { fleetHref } from '../shell/links';
import { Badge, EnvironmentBadge } from '../ui/controls';
import { counted } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';

type Progress = Schemas['Rollout'];
type State = keyof Schemas['CohortCounts'];

const FAILED: State[] = ['rejected', 'restarted', 'lost'];
const COHORT: State[] = [...FAILED, 'applied', 'pending'];
const LOOKS: Record<State, [words: string, icon?: IconName]> = {
  rejected: ['rejected it', 'close'],
  restarted: ['restarted', 'restart'],
  lost: ['went silent', 'missing'],
  applied: ['applied it', 'check'],
  pending: ['not answered', 'clock'],
  stable: ['on the stable config'],
};
/** In a larger fleet, a square stands for several instances. */
const SQUARES_MAX = 200;
/** More failed instances than this are folded away. */
const NAMED_MAX = 5;

const sum = ({ counts }: Progress, states: State[]): number => states.reduce((all, state) => all + counts[state], 0);

/** The number of instances in the cohort, and of all that read a changed key. */
export function reach(rollout: Progress): [cohort: number, all: number] {
  return [sum(rollout, COHORT), sum(rollout, [...COHORT, 'stable'])];
}

function Square({ state, name }: { state: State; name?: string }): ReactElement {
  const [, icon] = LOOKS[state];
  return (
    <span className={`square ${state}`} title={name}>
      {icon && <Icon name={icon} />}
    </span>
  );
}

interface GroupProps {
  title: string;
  rollout: Progress;
  states: State[];
  /** The instances per square. */
  scale: number;
}

function Group({ title, rollout, states, scale }: GroupProps): ReactNode {
  const present = states.filter((state) => rollout.counts[state] > 0);
  if (present.length === 0) return null;
  const squares = present.flatMap((state) => {
    const named = scale === 1 ? rollout.instances.filter((one) => one.state === state) : [];
    return Array.from({ length: Math.ceil(rollout.counts[state] / scale) }, (_, at) => (
      <Square key={`${state} ${at}`} state={state} name={named[at]?.id} />
    ));
  });
  return (
    <div role="group" aria-label={title}>
      <h3>{title}</h3>
      <div className="squares" aria-hidden="true">
        {squares}
      </div>
      <ul className="row tally">
        {present.map((state) => (
          <li key={state} className={state}>
            <strong>{rollout.counts[state].toLocaleString('en')}</strong> {LOOKS[state][0]}
          </li>
        ))}
      </ul>
    </div>
  );
}

function Names({ project, label, items }: { project: string; label: string; items: Progress['instances'] }): ReactNode {
  if (items.length === 0) return null;
  const isMixed = new Set(items.map(({ environment }) => environment)).size > 1;
  return (
    <ul className="named" aria-label={label}>
      {items.map(({ id, environment, state, reason }, at) => (
        <li key={at} className="row">
          <Badge tone={FAILED.includes(state as State) ? 'bad' : state === 'applied' ? 'good' : undefined}>
            {state}
          </Badge>
          <Link href={fleetHref(project, { env: environment })}>
            <code>{id}</code>
          </Link>
          {isMixed && <EnvironmentBadge name={environment} />}
          {reason && <p>{reason}</p>}
        </li>
      ))}
    </ul>
  );
}

export function Cohort({ project, rollout }: { project: string; rollout: Progress }): ReactNode {
  const [, all] = reach(rollout);
  if (all === 0 && rollout.instances.length === 0) return null;
  const scale = Math.max(1, Math.ceil(all / SQUARES_MAX));
  const failed = rollout.instances.filter(({ state }) => FAILED.includes(state as State)).slice(0, NAMED_MAX);
  const others = rollout.instances.filter((one) => one.state !== 'stable' && !failed.includes(one));
  const hasEnded = rollout.phase === 'ended';
  return (
    <div className="part">
      <div className="cohorts">
        <Group title={hasEnded ? 'Reached' : 'In the cohort'} rollout={rollout} states={COHORT} scale={scale} />
        <Group
          title={hasEnded ? 'Never reached' : 'Not reached yet'}
          rollout={rollout}
          states={['stable']}
          scale={scale}
        />
      </div>
      {scale > 1 && <small>A square stands for up to {scale} instances.</small>}
      <Names project={project} label="Failed instances" items={failed} />
      {others.length > 0 && (
        <details>
          <summary>{counted(others.length, failed.length > 0 ? 'more instance' : 'instance')} by name</summary>
          <Names project={project} label="Instances of the cohort" items={others} />
        </details>
      )}
    </div>
  );
}
