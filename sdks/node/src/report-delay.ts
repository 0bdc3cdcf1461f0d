/** Decides whether a report may wait, so that the reports of a large fleet do not slow down the delivery of a change. */

import type { Report } from './report.js';
import type { State } from './state.js';

const WITHIN_MAX_MS = 10_000;

export class ReportDelay {
  /** The last report, unless it has failed or is under way. */
  accepted: Report | undefined;
  #withinMs = 0;
  /** Of the newest state that allowed no wait. */
  #urgentRevision = 0;
  /** Of the newest state that allowed one. */
  #delayedRevision = 0;
  #share = 0;

  noteState({ revision, candidates }: State, withinMs: unknown): void {
    if (typeof withinMs === 'number' && Number.isInteger(withinMs) && withinMs > 0 && candidates.size === 0) {
      this.#withinMs = Math.min(withinMs, WITHIN_MAX_MS);
      this.#delayedRevision = revision;
    } else {
      this.#withinMs = 0;
      this.#urgentRevision = revision;
    }
  }

  beginReport(): void {
    this.accepted = undefined;
    this.#share = 0.1 + 0.8 * Math.random();
  }

  /** The milliseconds that a report may wait, which are 0 unless its only news is a higher revision. */
  allowedFor(next: Report): number {
    const last = this.accepted;
    if (!last || next.health.state !== 'ok' || next.rejected || next.changes || next.pending) return 0;
    if (next.routes?.items) return 0;
    if (last.applied_revision < this.#urgentRevision || next.applied_revision <= last.applied_revision) return 0;
    return withoutProgress(next) === withoutProgress(last) ? this.#share * this.#withinMs : 0;
  }

  /** Whether the report of an applied state is still waiting. */
  withholds(next: Report): boolean {
    return (this.accepted?.applied_revision ?? 0) < Math.min(next.applied_revision, this.#delayedRevision);
  }
}

function withoutProgress(report: Report): string {
  const progress = { applied_revision: undefined, measures: undefined, signals: undefined, routes: undefined };
  return JSON.stringify({ ...report, ...progress });
}
