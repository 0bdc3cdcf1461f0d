// Reads what may need attention in a project, and says which parts of it are unknown.
import { INBOX_MAX, POLL_MS, useEnvironmentList, useInbox, useOpenRequests, useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { useActor } from '../api/session';
import { ALERTS, rejectingIn } from '../alerts/kinds';
import type { ChangeRequest } from '../changes/change';
import { useFleets, type FleetCounts } from '../fleet/useFleets';
import { isProduction } from '../ui/format';

/** The instances of further environments are only read if an alert says that they reject a config. */
const WATCHED_MAX = 12;

/** Something that could not be checked. */
export interface Gap {
  subject: string;
  reason: string;
}

export interface AlertSurvey {
  open: Schemas['Alert'][];
  /** Whether more alerts are open than are listed. */
  hasMore: boolean;
  /** The environments in which instances reject a config. An acknowledgement does not end that. */
  rejecting: string[];
  error: Error | null;
  isLoading: boolean;
}

export function useAlerts(project: string | undefined, pollMs: number): AlertSurvey {
  const call = request('get', ALERTS, { path: { project: project ?? '' }, query: { state: 'open' } });
  const others = request('get', ALERTS, {
    path: { project: project ?? '' },
    query: { state: 'acknowledged', page_size: 1000 },
  });
  const open = useRead(project ? call : undefined, pollMs);
  const acknowledged = useRead(project ? others : undefined, pollMs);
  const all = [open, acknowledged].flatMap(({ data }) => data?.body.items ?? []);
  return {
    open: open.data?.body.items ?? [],
    hasMore: !!open.data?.body.next_page_token,
    rejecting: [...new Set(all.flatMap((alert) => rejectingIn(alert) ?? []))],
    error: open.error ?? acknowledged.error,
    isLoading: open.isLoading || acknowledged.isLoading,
  };
}

/** The environments whose instances are read, production first. */
export function watched(environments: Schemas['Environment'][], rejecting: string[]): string[] {
  const names = environments.filter((one) => !one.abstract).map(({ name }) => name);
  return names
    .toSorted((a, b) => Number(isProduction(b)) - Number(isProduction(a)))
    .filter((name, at) => at < WATCHED_MAX || rejecting.includes(name));
}

export function fleetGaps(fleets: FleetCounts[]): Gap[] {
  return [...new Set(fleets.flatMap(({ gap }) => gap ?? []))].map((reason) => {
    const names = fleets.filter(({ gap }) => gap === reason).map(({ environment }) => environment);
    return { subject: `the instances of ${names.join(', ')}`, reason };
  });
}

export interface Trouble {
  fleets: FleetCounts[];
  /** The requests that are open or rolling. */
  changes: ChangeRequest[];
  /** The requests that wait for the user's approval. */
  toApprove: ChangeRequest[];
  /** The user's own requests that can be applied now, or never. */
  toFinish: ChangeRequest[];
  alerts: AlertSurvey;
  gaps: Gap[];
  isLoading: boolean;
}

export function useTrouble(project: string): Trouble {
  const environments = useEnvironmentList(project);
  const alerts = useAlerts(project, POLL_MS);
  const inbox = useInbox();
  const actor = useActor();
  const fleets = useFleets(project, watched(environments.data ?? [], alerts.rejecting));
  const open = useOpenRequests(project);
  const changes = open.data ?? [];
  const waiting = inbox.data?.body.items ?? [];
  const unknown = {
    'the environments': environments.error?.message,
    'the requests and rollouts': open.error?.message,
    'the requests that wait for you':
      inbox.error?.message ?? (waiting.length >= INBOX_MAX && `Your inbox lists only ${INBOX_MAX} requests.`),
    'the alerts': alerts.error?.message ?? (alerts.hasMore && 'Older ones are open too. The page Alerts has them all.'),
  };
  const gaps = Object.entries(unknown).flatMap(([subject, reason]) => (reason ? { subject, reason } : []));
  return {
    fleets,
    changes,
    toApprove: waiting.filter((change) => change.project === project),
    toFinish: changes.filter(
      ({ state, created_by, stale, ready, locked_by, starts_by_itself }) =>
        state === 'open' && created_by === actor && (stale || (ready && !locked_by && !starts_by_itself)),
    ),
    alerts,
    gaps: [...fleetGaps(fleets), ...gaps],
    isLoading: [environments, open, inbox, alerts, ...fleets].some(({ isLoading }) => isLoading),
  };
}
