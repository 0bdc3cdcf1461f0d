/** The members of a report that change, within the server's limits (docs/fleet.md). */

import type { Reasons } from './bindings.js';
import type { HealthMonitor } from './health.js';
import type { Instance } from './instance.js';

const ITEMS_MAX = 16;

export type Report = ReturnType<typeof reportOf>;

export function reportOf(instance: Instance, health?: HealthMonitor) {
  const changes: { id: number; state: string; reason?: string; proven_ms?: number }[] = [];
  const pending = new Set(instance.pending);
  for (const [id, reason] of instance.rejectedCandidates) {
    changes.push({ id, state: 'rejected', reason });
    pending.delete(id);
  }
  for (const [id, candidate] of instance.running) {
    if (instance.rejectedCandidates.has(id) || pending.has(id)) continue;
    const provenAt = health ? health.provenAt.get(candidate) : performance.now();
    if (provenAt === undefined) pending.add(id);
    else changes.push({ id, state: 'applied', proven_ms: Math.floor(provenAt - candidate.takenAt) });
  }
  return {
    applied_revision: instance.appliedRevision ?? 0,
    rejected: [...rejectedKeys(instance, health)].slice(0, ITEMS_MAX).map(([key, reason]) => ({ key, reason })),
    changes: changes.slice(0, ITEMS_MAX),
    pending: [...pending].slice(0, ITEMS_MAX),
    health: health?.condition ?? { state: 'ok' },
    signals: Object.fromEntries(instance.signals.counts),
  };
}

export function rejectedKeys(instance: Instance, health?: HealthMonitor): Reasons {
  const reasons = instance.rejectedKeys();
  if (health?.blamedChange === instance.lastChange && health.condition.reason) {
    for (const key of instance.lastChange.keys) if (!reasons.has(key)) reasons.set(key, health.condition.reason);
  }
  return reasons;
}
