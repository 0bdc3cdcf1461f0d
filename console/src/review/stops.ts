// The warnings of a dry run, and the scheduled requests that they say the change stops.
import type { Schemas } from '../api/request';

export type Warned = Pick<Schemas['Impact'], 'warning_details'>;

export const warningsOf = (warned?: Warned): Schemas['Warning'][] => warned?.warning_details ?? [];

/** Whether the change is a kill or a rollback that ends a rollout. It then does something, even if no document changes. */
export const abortsRollout = (impact?: Warned): boolean =>
  warningsOf(impact).some(({ code }) => code === 'rollout_aborted');

export type Stop = Schemas['StoppedRequest'];

/** The server names only the first few. `others` are the warnings of any other kind. */
export function stopsOf(warnings: Schemas['Warning'][]): {
  stops: Stop[];
  total: number;
  others: Schemas['Warning'][];
} {
  const byId = new Map(warnings.flatMap(({ stopped }) => (stopped ? [[stopped.id, stopped] as const] : [])));
  const total = Math.max(byId.size, ...warnings.map(({ stopped_total }) => stopped_total ?? 0));
  const others = warnings.filter(({ stopped, stopped_total }) => !stopped && !stopped_total);
  return { stops: [...byId.values()], total, others };
}
