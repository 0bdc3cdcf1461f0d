// How far a request has come, for the confirmation of the action that has made or started it.
import type { Schemas } from '../api/request';
import { expectation } from '../rollout/expectation';
import { absolute } from '../ui/format';

function untestedText({ guard, rollout }: Schemas['ChangeRequest']): string | undefined {
  if (guard?.state === 'waiting') return 'Only a restart tests it.';
  if (!rollout?.skipped_bakes) return undefined;
  return guard
    ? 'Only clients without reports read it, so only an alarm can undo it.'
    : 'No instance reads it, so nothing has tested it.';
}

/** `reviewed` is the impact that the user has seen. A request that has started no longer names its readers. */
export function progressOf(change: Schemas['ChangeRequest'], reviewed?: Schemas['Impact']): string {
  const { id, state, plan, impact, waits_for, not_before, starts_by_itself, ready } = change;
  if (state === 'applied') return [`#${id} is applied.`, untestedText(change)].filter(Boolean).join(' ');
  if (state === 'rolling') {
    // Under automatic policies, the readers decide whether there are bakes.
    const readers = reviewed?.readers;
    const isKnown = plan && (readers || !impact.automatic);
    return `The rollout of #${id} has started.${isKnown ? ` ${expectation(plan, { ...impact, readers })}` : ''}`;
  }
  if (state !== 'open') return `#${id} is ${change.stale ? 'stale' : state}.`;
  if (waits_for) return `#${id} is queued behind #${waits_for}, and starts by itself.`;
  if (not_before) return `The change is scheduled as #${id} for ${absolute(not_before)}.`;
  if (starts_by_itself && ready) return `#${id} is queued, and starts by itself.`;
  return `The change is proposed as #${id}.${starts_by_itself ? ' It starts by itself once it is ready.' : ''}`;
}
