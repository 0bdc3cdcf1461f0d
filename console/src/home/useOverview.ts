// Reads the alerts and the requests of all projects, with one request for each list.
import { rejectingIn } from '../alerts/kinds';
import {
  INBOX_MAX,
  POLL_MS,
  useAll,
  useInbox,
  useProposals,
  useRead,
  useReadyRequests,
  useStoppedRequests,
} from '../api/queries';
import { request, type Schemas } from '../api/request';
import type { Gap } from '../attention/useTrouble';
import type { ChangeRequest } from '../changes/change';

export type Alert = Schemas['ProjectAlertItem'];

/** Acknowledged alerts are many, and were open before. */
const ACKNOWLEDGED_POLL_MS = 15_000;

export interface Overview {
  /** Each list of alerts has the newest first. */
  harms: Alert[];
  /** An acknowledgement does not end a rejection, so these include acknowledged alerts. */
  rejections: Alert[];
  otherAlerts: Alert[];
  rolling: ChangeRequest[];
  toApprove: ChangeRequest[];
  toConfirm: ChangeRequest[];
  toApply: ChangeRequest[];
  stopped: ChangeRequest[];
  gaps: Gap[];
  isLoading: boolean;
}

export function useOverview(): Overview {
  const open = useAll(request('get', '/alerts', { query: { state: 'open', page_size: 1000 } }), POLL_MS);
  const acknowledged = useAll(
    request('get', '/alerts', { query: { state: 'acknowledged', page_size: 1000 } }),
    ACKNOWLEDGED_POLL_MS,
  );
  const rolling = useRead(request('get', '/changes', { query: { select: 'rolling' } }), POLL_MS);
  const toApprove = useInbox();
  const toConfirm = useProposals();
  const toApply = useReadyRequests();
  const stopped = useStoppedRequests();

  const stillRejecting = (acknowledged.data ?? []).filter(
    (alert) =>
      rejectingIn(alert) && !open.data?.some(({ project, id }) => project === alert.project && id === alert.id),
  );
  const alerts = [...(open.data ?? []), ...stillRejecting].toSorted(
    (a, b) => Date.parse(b.created_at) - Date.parse(a.created_at),
  );
  const gapOf = ({ data, error }: typeof rolling): string | false =>
    error?.message ?? ((data?.body.items.length ?? 0) >= INBOX_MAX && `The list ends at ${INBOX_MAX}, and may be cut.`);
  const unknown = {
    'the alerts': (open.error ?? acknowledged.error)?.message,
    'the rollouts': gapOf(rolling),
    'the requests that wait for your approval': gapOf(toApprove),
    'the proposals of your assistants': gapOf(toConfirm),
    'your requests that are ready': gapOf(toApply),
    'your stopped requests': gapOf(stopped),
  };
  return {
    harms: alerts.filter(({ harm }) => harm),
    rejections: alerts.filter(rejectingIn),
    otherAlerts: alerts.filter((alert) => !alert.harm && !rejectingIn(alert)),
    rolling: rolling.data?.body.items ?? [],
    toApprove: toApprove.data?.body.items ?? [],
    toConfirm: toConfirm.data?.body.items ?? [],
    toApply: toApply.data?.body.items ?? [],
    stopped: stopped.data?.body.items ?? [],
    gaps: Object.entries(unknown).flatMap(([subject, reason]) => (reason ? { subject, reason } : [])),
    isLoading: [open, acknowledged, rolling, toApprove, toConfirm, toApply, stopped].some(({ isLoading }) => isLoading),
  };
}
