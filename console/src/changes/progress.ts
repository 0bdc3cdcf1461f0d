// How far a request has come, for the confirmation of the action that has made or started it.
import type { Schemas } from '../api/request';
import { expectation } from '../rollout/expectation';
import { absolute } from '../ui/format';

export function progressOf(change: Schemas['ChangeRequest']): string {
  const { id, state, plan, impact, rollout, waits_for, not_before, starts_by_itself, ready } = change;
  if (state === 'applied')
    return `#${id} is applied.${rollout?.skipped_bakes ? ' No instance reads it, so nothing has tested it.' : ''}`;
  if (state === 'rolling') return `The rollout of #${id} has started.${plan ? ` ${expectation(plan, impact)}` : ''}`;
  if (state !== 'open') return `#${id} is ${change.stale ? 'stale' : state}.`;
  if (waits_for) return `#${id} is queued behind #${waits_for}, and starts by itself.`;
  if (not_before) return `The change is scheduled as #${id} for ${absolute(not_before)}.`;
  if (starts_by_itself && ready) return `#${id} is queued, and starts by itself.`;
  return `The change is proposed as #${id}.${starts_by_itself ? ' It starts by itself once it is ready.' : ''}`;
}
