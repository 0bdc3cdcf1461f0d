// The rollout of a change request: its plan before the start, its progress, and how it ended.
import { useEffect, type ReactElement, type ReactNode } from 'react';
import { useActor } from '../api/session';
import type { ChangeRequest } from '../changes/change';
import { Detail } from '../changes/Checks';
import { actorName, counted } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { Cohort, reach } from './Cohort';
import { Metrics } from './Metrics';
import { duration, limitsText, type Plan } from './plan';
import { Stages } from './Stages';
import { Steering } from './Steering';
import './rollout.css';

interface Headline {
  tone?: 'good' | 'bad' | 'warn' | 'accent';
  icon: IconName;
  title: string;
  text: ReactNode;
}

const HELD: Record<string, string> = { paused: 'Paused', manual: 'Waiting for Advance', blocked: 'Blocked' };

function headline(change: ChangeRequest, plan: Plan): Headline {
  const { rollout, state, closed_at, closed_by, reason, impact, names } = change;
  if (!rollout) {
    const title = `Planned as a rollout in ${counted(plan.stages.length, 'stage')}`;
    if (state !== 'open') return { icon: 'rollout', title, text: 'It never started.' };
    const readers = impact.readers?.instances;
    return readers === 0
      ? { tone: 'warn', icon: 'alert', title, text: 'No live instance reads this change, so no stage could pass now.' }
      : {
          icon: 'rollout',
          title,
          text: `Applying it starts the first stage${readers ? ` of a rollout to ${counted(readers, 'live instance')}` : ''}.`,
        };
  }
  const [cohort, all] = reach(rollout);
  const stage = `stage ${rollout.stage} of ${plan.stages.length}`;
  const share = `${cohort.toLocaleString('en')} of ${counted(all, 'instance')}`;
  const took = closed_at ? duration((Date.parse(closed_at) - Date.parse(rollout.started_at)) / 1000) : '';
  if (state === 'applied') {
    const title = all > 0 ? `Rolled out to ${counted(cohort, 'instance')}` : 'Rolled out';
    return { tone: 'good', icon: 'check', title, text: `Every stage passed, in ${took}. It is the stable config now.` };
  }
  if (state !== 'rolling') {
    const actor = !closed_by || closed_by === 'system' ? 'Guardian' : actorName(closed_by, names);
    return {
      tone: 'bad',
      icon: 'shield',
      title: `Stopped in ${stage}${all > 0 ? `, at ${share}` : ''}`,
      text: (
        <>
          {reason && (
            <span className="reason">
              <Detail text={reason} />
            </span>
          )}
          {actor} {state === 'aborted' ? 'aborted' : 'ended'} the rollout after {took}. Every reader gets the stable
          config again.
        </>
      ),
    };
  }
  const held = HELD[rollout.phase];
  return {
    tone: held ? 'warn' : 'accent',
    icon: held ? 'pause' : 'rollout',
    title: `${held ?? 'Rolling out'} in ${stage}${all > 0 ? `, at ${share}` : ''}`,
    text: <Detail text={rollout.detail} />,
  };
}

export function Rollout({ change, plan }: { change: ChangeRequest; plan: Plan }): ReactElement {
  const { rollout, project, state, impact } = change;
  const { tone, icon, title, text } = headline(change, plan);
  // The button that starts a rollout is further down the page.
  const isStarter = useActor() === rollout?.started_by;
  useEffect(() => {
    if (isStarter) document.querySelector('main')?.scrollTo(0, 0);
  }, [isStarter]);
  const silent = impact.readers?.silent_watchers;
  return (
    <section className={`panel rollout ${tone ?? ''}`} aria-label="Rollout">
      <header>
        <Icon name={icon} />
        <div className="grows">
          <h2 aria-live="polite">{title}</h2>
          <p>{text}</p>
        </div>
        {rollout && state === 'rolling' && <Steering change={change} rollout={rollout} />}
      </header>
      <Stages plan={plan} rollout={rollout} cohorts={impact.readers?.stages} />
      {rollout && <Cohort project={project} rollout={rollout} />}
      <Metrics plan={plan} results={rollout?.checks} />
      {(state === 'open' || state === 'rolling') && (
        <small className="part">
          {limitsText(plan)}
          {!!silent && ` The change reaches ${counted(silent, 'watcher')} without reports only after the last stage.`}
        </small>
      )}
    </section>
  );
}
