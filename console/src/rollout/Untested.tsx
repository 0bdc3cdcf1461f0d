// What a rollout cannot test: keys that no instance reads or uses, and readers that do not report.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { counted, protocolName } from '../ui/format';
import { Notice } from '../ui/states';
import { skipsBakes } from './expectation';
import type { Plan } from './plan';

/** More keys than this are folded away. */
const NAMED_MAX = 5;
const OUTCOMES = {
  allow: 'The plan lets such keys pass after its bakes and metric checks.',
  refuse: 'The plan refuses such keys, so the rollout aborts at once.',
  wait: 'If that is true of all its keys, the rollout waits for an instance, and aborts after its longest wait.',
};

/**
 * The readers that take no part in rollouts, in words; empty if there are none. The server knows which environments
 * they read, but not which keys.
 */
export function otherReaders(readers?: Schemas['Readers'] | null): string {
  const { silent_watchers = 0, dialects = [] } = readers ?? {};
  return new Intl.ListFormat('en').format([
    ...(silent_watchers > 0 ? [`${counted(silent_watchers, 'watcher')} without reports`] : []),
    ...dialects.map((protocol) => `clients of ${protocolName(protocol)}`),
  ]);
}

interface Props {
  plan: Plan;
  impact?: Schemas['Impact'];
  rollout?: Schemas['Rollout'] | null;
}

export function Untested({ plan, impact, rollout }: Props): ReactNode {
  const readers = impact?.readers;
  const outcome = !rollout && !skipsBakes(plan, impact) && OUTCOMES[plan.untested ?? 'wait'];
  const keys = ((rollout ?? readers)?.untested ?? []).map(({ environment, key }) => `${key} in ${environment}`);
  const others = otherReaders(readers);
  if (keys.length === 0 && !others) return null;
  return (
    <div className="part" role="group" aria-label="Untested">
      <Notice tone="warn">
        {keys.length > 0 && (
          <p>
            No instance {rollout?.phase === 'ended' ? 'tested' : 'tests'}{' '}
            <strong>{keys.slice(0, NAMED_MAX).join(', ')}</strong>. {outcome}
          </p>
        )}
        {keys.length > NAMED_MAX && (
          <details>
            <summary>More untested keys</summary>
            {keys.slice(NAMED_MAX).join(', ')}
          </details>
        )}
        {others && (
          <p>
            The stages leave out {others}. Any that read these keys get the change after the last stage, all at once.
          </p>
        )}
      </Notice>
    </div>
  );
}
