// The rollout of a change request: its plan before the start, its progress, and how it ended.
import { useEffect, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { useActor } from '../api/session';
import { isTakenBack, type ChangeRequest } from '../changes/change';
import { Detail } from '../changes/Checks';
import { visible } from '../ui/Diff';
import { actorName, counted } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { Awaited } from './Awaited';
import { Cohort, reach } from './Cohort';
import { Detection } from './Detection';
import { expectation, refusesAtStart, skipsBakes } from './expectation';
import { Caveats } from './Measures';
import { Metrics } from './Metrics';
import { NextSteps, Quote } from './NextSteps';
import { duration, limitsText, type Plan } from './plan';
import { ROUTE_MARK, splitAtRoute } from './route';
import { RouteText } from './RouteText';
import { Stages } from './Stages';
import { ReturnNow, Steering } from './Steering';
import { Untested } from './Untested';
import './rollout.css';

interface Headline {
  tone?: 'good' | 'bad' | 'warn' | 'accent';
  icon: IconName;
  title: string;
  /** What follows the server's sentence. */
  text?: string;
}

const HELD: Record<string, string> = { paused: 'Paused', manual: 'Waiting for Advance', blocked: 'Blocked' };
const HELD_FOR: Record<string, string> = {
  suspicious_route: 'Held for a route',
  switched_back: 'Held for a switch back',
};
const GUARDED: Record<string, Headline> = {
  watching: { tone: 'accent', icon: 'shield', title: 'Applied, and under guard' },
  waiting: { tone: 'accent', icon: 'clock', title: 'Applied, and waiting for a restart' },
  undone: { tone: 'bad', icon: 'restart', title: 'Undone after the last stage' },
  failed: { tone: 'bad', icon: 'alert', title: 'Failed after the last stage, and not undone' },
};

const hasStopped = (change: ChangeRequest): boolean => isTakenBack(change) || change.guard?.state === 'failed';

function headline(change: ChangeRequest, plan: Plan): Headline {
  const { rollout, state, closed_at, closed_by, guard, impact, names } = change;
  if (!rollout) {
    const title = `Planned as a rollout in ${counted(plan.stages.length, 'stage')}`;
    if (state !== 'open') return { icon: 'rollout', title, text: 'It never started.' };
    if (skipsBakes(plan, impact) || refusesAtStart(plan, impact))
      return { tone: 'warn', icon: 'alert', title, text: expectation(plan, impact) };
    const readers = impact.readers?.instances;
    return readers === 0 && plan.untested !== 'allow'
      ? { tone: 'warn', icon: 'alert', title, text: 'No live instance reads this change, so no stage could pass now.' }
      : {
          icon: 'rollout',
          title,
          text: `Applying it starts the first stage${readers ? ` of a rollout to ${counted(readers, 'live instance')}` : ''}.`,
        };
  }
  // A request that has skipped its bakes may still have a guard, which an alarm stops.
  if (rollout.skipped_bakes && !hasStopped(change))
    return { tone: 'warn', icon: 'alert', title: 'Applied without a test' };
  if (guard?.untested) return { tone: 'warn', icon: 'alert', title: 'Applied, with an untested guard' };
  const guarded = guard && GUARDED[guard.state];
  if (guarded && rollout.skipped_bakes)
    return { ...guarded, title: isTakenBack(change) ? 'Undone in its guard' : 'Failed in its guard, and not undone' };
  if (guarded) return guarded;
  const [cohort, all] = reach(rollout);
  const stage = `stage ${rollout.stage} of ${plan.stages.length}`;
  const share = `${cohort.toLocaleString('en')} of ${counted(all, 'instance')}`;
  const took = closed_at ? duration((Date.parse(closed_at) - Date.parse(rollout.started_at)) / 1000) : '';
  if (state === 'applied') {
    const title = all > 0 ? `Rolled out to ${counted(cohort, 'instance')}` : 'Rolled out';
    return { tone: 'good', icon: 'check', title, text: `The stages took ${took}.` };
  }
  if (state !== 'rolling') {
    const actor = !closed_by || closed_by === 'system' ? 'Guardian' : actorName(closed_by, names);
    return {
      tone: 'bad',
      icon: 'shield',
      title: `Stopped in ${stage}${all > 0 ? `, at ${share}` : ''}`,
      text: `${actor} ${state === 'aborted' ? 'aborted' : 'ended'} the rollout after ${took}.`,
    };
  }
  const held = HELD_FOR[rollout.reason_code ?? ''] ?? HELD[rollout.phase];
  return {
    tone: held ? 'warn' : 'accent',
    icon: held ? 'pause' : 'rollout',
    title: `${held ?? 'Rolling out'} in ${stage}${all > 0 ? `, at ${share}` : ''}`,
  };
}

/** It follows the names of an alarm and of its monitor, in which nothing may be rewritten. */
const ALARM_MARK = '" began at ';

function Verdict({ rollout: { detail: text, reason_code } }: { rollout: Schemas['Rollout'] }): ReactElement {
  if (reason_code === 'alarm') {
    const at = text.includes(ALARM_MARK) ? text.lastIndexOf(ALARM_MARK) : text.length;
    return (
      <p className="verdict">
        {visible(text.slice(0, at))}
        <Detail text={text.slice(at)} />
      </p>
    );
  }

  // Without the option that names it, a route cannot be told from the words around it, so none of them is rewritten.
  const end = splitAtRoute(text).length === 1 ? Math.max(0, text.lastIndexOf(ROUTE_MARK)) : 0;
  return (
    <p className="verdict">
      {visible(text.slice(0, end))}
      {splitAtRoute(text.slice(end)).map((part, at) =>
        at % 2 === 0 ? <Detail key={at} text={part} /> : <RouteText key={at} text={part} />,
      )}
    </p>
  );
}

export function Rollout({ change, plan }: { change: ChangeRequest; plan: Plan }): ReactElement {
  const { rollout, project, state, impact } = change;
  const { tone, icon, title, text } = headline(change, plan);
  const isStopped = hasStopped(change);
  // The button that starts a rollout is further down the page.
  const isStarter = useActor() === rollout?.started_by;
  useEffect(() => {
    if (isStarter) document.querySelector('main')?.scrollTo(0, 0);
  }, [isStarter]);
  return (
    <section className={`panel rollout ${tone ?? ''}`} aria-label="Rollout">
      <header>
        <Icon name={icon} />
        <div className="grows">
          <h2 aria-live="polite">{title}</h2>
          {rollout && <Verdict rollout={rollout} />}
          {text && <p className="muted">{text}</p>}
          {isTakenBack(change) && <Quote change={change} />}
        </div>
        {rollout && state === 'rolling' && <Steering change={change} rollout={rollout} />}
        {!!rollout?.still_running?.length && <ReturnNow change={change} />}
      </header>
      {isTakenBack(change) && <NextSteps change={change} />}
      <Stages change={change} plan={plan} />
      <Awaited change={change} />
      <Untested plan={plan} impact={impact} rollout={rollout} />
      {state === 'open' && <Detection readers={impact.readers} />}
      {!isStopped && <Caveats groups={rollout?.groups} />}
      {rollout && <Cohort project={project} rollout={rollout} hasStopped={isStopped} isApplied={state === 'applied'} />}
      <Metrics plan={plan} results={rollout?.checks} />
      {(state === 'open' || state === 'rolling') && <small className="part">{limitsText(plan)}</small>}
    </section>
  );
}
