// Which ways a review offers, and which of them holds. No way turns off the stages or a schedule as a side effect.
import type { Plan } from '../rollout/plan';

/** `start` proposes a rollout, and starts it at once. */
export type WayName = 'now' | 'start' | 'propose' | 'schedule' | 'emergency';

export interface Choice {
  name: WayName;
  /** The window, in local time. */
  from: string;
  until: string;
  reason: string;
  /** When the user chose "Apply when approved". It is the start of the schedule, and stays the same for a retry. */
  appliesFrom?: string;
  isStaged?: boolean;
  /** The plan, once the user has edited it. */
  plan?: Plan;
}

export const FIRST_CHOICE: Choice = { name: 'now', from: '', until: '', reason: '' };

export interface Situation {
  /** Whether the change has to be a request. */
  needsRequest: boolean;
  mayPropose: boolean;
  /** Whether a request needs no approval, and no freeze holds it. */
  isReady: boolean;
  mayUseEmergency: boolean;
  /** Whether the user or a policy wants stages. */
  isStaged: boolean;
}

export function offeredWays(situation: Situation, chosen: WayName): WayName[] {
  const { needsRequest, mayPropose, isReady, mayUseEmergency, isStaged } = situation;
  const offered: WayName[] = isStaged ? (isReady ? ['start'] : []) : needsRequest ? [] : ['now'];
  // A request that was chosen stays one, also while the rights are not known yet.
  if (needsRequest || mayPropose || isStaged || chosen !== 'now') offered.push('propose', 'schedule');
  return mayUseEmergency ? [...offered, 'emergency'] : offered;
}

/**
 * A way that is no longer offered becomes a request, which changes nothing by itself. Under an automatic policy, "now"
 * means that the rollout starts now.
 */
export function heldWay(offered: WayName[], chosen: WayName, isAutomatic = false): WayName {
  const wanted = isAutomatic && chosen === 'now' ? 'start' : chosen;
  return offered.includes(wanted) ? wanted : 'propose';
}

/** The way after the stages are turned on or off. */
export function withStages(name: WayName, isStaged: boolean): WayName {
  if (name !== 'now' && name !== 'start') return name;
  return isStaged ? 'start' : 'now';
}
