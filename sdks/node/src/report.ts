/** The fields of a report that change, within the server's limits (`InstanceReport` in openapi.yaml). */

import type { Reasons } from './bindings.js';
import type { HealthMonitor } from './health.js';
import type { Instance } from './instance.js';
import { LOGS } from './signals.js';

const ITEMS_MAX = 16;
const UNUSED_KEYS_MAX = 100;
const START_KEYS_MAX = 100;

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

  const rejected = new Map([...rejectedKeys(instance, health), ...instance.usage.failedBinds()]);
  const heldBack = instance.heldBackKeys();
  const work = instance.work.read();
  const { user, system } = process.cpuUsage(instance.cpuAtStart);
  const uptimeMs = Math.floor(performance.now() - instance.startedAt);
  return {
    applied_revision: instance.appliedRevision ?? 0,
    rejected: listOf([...rejected].map(([key, reason]) => ({ key, reason }))),
    changes: listOf(changes),
    pending: listOf([...pending]),
    health: health?.condition ?? { state: 'ok' },
    // The seconds give an idle process good events too.
    signals: instance.signals.report((work?.finished ?? 0) + Math.floor(uptimeMs / 1000)),
    measures: {
      uptime_ms: uptimeMs,
      cpu_ms: Math.floor((user + system) / 1000),
      work,
    },
    held_back: listOf(heldBack.sort()),
    held_back_since: heldBack.length > ITEMS_MAX ? instance.acceptedRevision : undefined,
    unused: listOf(instance.unusedKeys().sort(), UNUSED_KEYS_MAX),
    needs_restart: listOf(instance.keysNeedingRestart().sort()),
    at_start: listOf(instance.usage.keysOnlyForStart().sort(), START_KEYS_MAX),
    routes: work || !instance.routes.isEmpty ? instance.routes.list(performance.now()) : undefined,
  };
}

/** A sum that grows whenever a counter of work or of a signal does, but not with time. */
export function eventCount({ signals, measures: { work } }: Report): number {
  const workEvents = work ? work.started + work.finished + work.failed : 0;
  return Object.entries(signals).reduce(
    (sum, [name, { total, bad }]) => sum + (name === LOGS ? bad : total),
    workEvents,
  );
}

export function rejectedKeys(instance: Instance, health?: HealthMonitor): Reasons {
  const reasons = instance.rejectedKeys();
  if (health?.blamedChange === instance.lastChange && health.condition.reason) {
    for (const key of instance.lastChange.keys) if (!reasons.has(key)) reasons.set(key, health.condition.reason);
  }
  return reasons;
}

/** An empty list is left out. */
function listOf<T>(items: T[], max = ITEMS_MAX): T[] | undefined {
  return items.length > 0 ? items.slice(0, max) : undefined;
}
