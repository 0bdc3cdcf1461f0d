// Which ways a review offers, and which of them holds. No way turns off the stages or a schedule as a side effect.
import { DURATION, secondsOf, type Plan } from '../rollout/plan';

/** `now` and `start`, which has stages, both wait in the server's queue if their keys are not free. */
export type WayName = 'now' | 'start' | 'propose' | 'schedule' | 'emergency';

export interface Choice {
  name: WayName;
  /** The window, in local time. */
  from: string;
  until: string;
  reason: string;
  /** Whether a request is applied as soon as it is approved. */
  startsByItself?: boolean;
  /** For a temporary change: how long it lasts, as it was typed. */
  duration?: string;
  isStaged?: boolean;
  /** The plan, once the user has edited it. */
  plan?: Plan;
}

export const FIRST_CHOICE: Choice = { name: 'now', from: '', until: '', reason: '' };

/** The parameters of a change that is made as soon as its keys are free, and is refused if it needs an approval. */
export const IN_TURN = { apply: 'if_ready', queue: true };

/** The parameter `for_seconds`. The server refuses 0, so a mistyped duration never makes a change permanent. */
export function forSeconds(duration?: string): number | undefined {
  if (duration === undefined) return undefined;
  return new RegExp(`^${DURATION}$`).test(duration) ? secondsOf(duration) : 0;
}

export interface Situation {
  /** Whether the change has to be a request. */
  needsRequest: boolean;
  mayPropose: boolean;
  /** Whether a request needs no approval, and no freeze holds it. */
  isReady: boolean;
  mayUseEmergency: boolean;
  /** Whether the user or a policy wants stages. */
  isStaged: boolean;
  /** Whether it replaces a scheduled request, whose time the server then keeps. */
  keepsTime?: boolean;
}

export function offeredWays(situation: Situation, chosen: WayName): WayName[] {
  const { needsRequest, mayPropose, isReady, mayUseEmergency, isStaged, keepsTime } = situation;
  if (keepsTime) return mayUseEmergency ? ['schedule', 'emergency'] : ['schedule'];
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
  if (offered.includes(wanted)) return wanted;
  return offered[0] === 'schedule' ? 'schedule' : 'propose';
}

/** The way after the stages are turned on or off. */
export function withStages(name: WayName, isStaged: boolean): WayName {
  if (name !== 'now' && name !== 'start') return name;
  return isStaged ? 'start' : 'now';
}
