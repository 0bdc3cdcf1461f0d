// The warnings of a dry run, and the scheduled requests that they say the change stops.
import type { Schemas } from '../api/request';

export type Warned = Pick<Schemas['Impact'], 'warning_details'>;

export const warningsOf = (warned?: Warned): Schemas['Warning'][] => warned?.warning_details ?? [];

/** Whether the change is a kill or a rollback that ends a rollout. It then does something, even if no document changes. */
export const abortsRollout = (impact?: Warned): boolean =>
  warningsOf(impact).some(({ code }) => code === 'rollout_aborted');

export interface Stop {
  id: number;
  /** Absent if the caller may not read the request. */
  time?: string;
  /** Whether an abort of the rollout would save it. */
  isConditional: boolean;
}

const STOP =
  /^with this change, change request (\d+), which is scheduled(?: for (\S+))?, can no longer be applied(, unless the rollout is aborted)?$/;
const TOTAL = /^this change stops (\d+) scheduled requests in all$/;

/** The server names only the first few. `others` are the warnings of any other kind. */
export function stopsOf(warnings: string[]): { stops: Stop[]; total: number; others: string[] } {
  const stops = warnings.flatMap((warning) => {
    const [, id, time, condition] = STOP.exec(warning) ?? [];
    return id ? [{ id: Number(id), time, isConditional: !!condition }] : [];
  });
  const total = Math.max(stops.length, ...warnings.map((warning) => Number(TOTAL.exec(warning)?.[1] ?? 0)));
  return { stops, total, others: warnings.filter((warning) => !STOP.test(warning) && !TOTAL.test(warning)) };
}
