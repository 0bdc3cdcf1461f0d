// What the pages of change requests share: paths, and a request's state and subject in words.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { actorName, counted, sentence } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { isProposal } from './assistant';

export type ChangeRequest = Schemas['ChangeRequest'];

export const CHANGES = '/projects/{project}/changes';
export const CHANGE = '/projects/{project}/changes/{change}';

export const pathOf = ({ project, id }: ChangeRequest): { project: string; change: number } => ({
  project,
  change: id,
});

/** Whether the instances were told to leave the change: after an abort, or an undo during the guard. */
export const isTakenBack = ({ state, guard }: ChangeRequest): boolean =>
  state === 'aborted' || guard?.state === 'undone';

/** Whether its guard watches, or waits for a restart. An undo is then the guard's own, and needs no approval. */
export const isGuarded = ({ guard }: ChangeRequest): boolean =>
  guard?.state === 'watching' || guard?.state === 'waiting';

function statusOf(change: ChangeRequest): [text: string, icon: IconName, tone?: 'good' | 'bad' | 'warn' | 'accent'] {
  const { state, impact, guard } = change;
  if (guard?.state === 'undone') return ['Undone', 'restart', 'bad'];
  if (guard?.state === 'failed') return ['Undo failed', 'alert', 'bad'];
  if (guard?.state === 'watching') return ['Applied, under guard', 'shield', 'accent'];
  if (guard?.state === 'waiting') return ['Applied, waits for a restart', 'clock', 'accent'];
  if (state === 'applied') return ['Applied', 'check', 'good'];
  if (state === 'rejected') return ['Rejected', 'close', 'bad'];
  if (state === 'aborted') return ['Aborted', 'close', 'bad'];
  if (state === 'rolling')
    return [`Rolling out: stage ${change.stage} of ${change.plan?.stages.length}`, 'rollout', 'accent'];
  if (change.confirmed_as) return [`Confirmed as request #${change.confirmed_as}`, 'request'];
  if (change.stale && ['open', 'withdrawn'].includes(state)) return ['Stale', 'alert', 'warn'];
  if (state !== 'open') return [state.charAt(0).toUpperCase() + state.slice(1), 'hidden'];
  if (isProposal(change)) return ['Unconfirmed', 'user', 'warn'];
  if (change.waits_for) return [`Queued behind #${change.waits_for}`, 'clock', 'accent'];
  if (change.ends) return ['Scheduled', 'clock', 'accent'];
  if (change.locked_by && !change.starts_by_itself) return [`Locked by #${change.locked_by}`, 'lock', 'warn'];
  if (change.ready) return [change.starts_by_itself ? 'Queued' : 'Ready', 'request', 'accent'];
  if (impact.approvals_needed > 0) return [`Needs ${counted(impact.approvals_needed, 'approval')}`, 'request', 'warn'];
  if (change.not_before) return ['Scheduled', 'clock', 'accent'];
  return impact.policies.some(({ freeze }) => freeze) ? ['Frozen', 'lock', 'warn'] : ['Open', 'request', 'accent'];
}

export function StateBadge({ change }: { change: ChangeRequest }): ReactElement {
  const [text, icon, tone] = statusOf(change);
  return (
    <Badge tone={tone}>
      <Icon name={icon} />
      {text}
    </Badge>
  );
}

export function targetText({ kind, name, environment }: Schemas['ChangeTarget']): string {
  if (kind === 'config') return `${name} in ${environment}`;
  return kind === 'policy' ? `the policy of ${environment ?? name}` : `the ${kind} ${name}`;
}

/** What a request changes, such as "cart.service in prod and 2 more". */
export function subject({ targets: [first], target_count }: ChangeRequest): string {
  return (first ? targetText(first) : 'nothing') + (target_count > 1 ? ` and ${target_count - 1} more` : '');
}

export function titleOf(change: ChangeRequest): string {
  if (change.ends) return `End the temporary change of ${subject(change)}`;
  return change.message || `Change ${subject(change)}`;
}

/** What has made a request stale, with the name of its author. */
export function overtakingText({ overtaken_by: by, names }: ChangeRequest): string | undefined {
  const actor = by?.created_by;
  return by && sentence(actor ? by.detail.replace(` by ${actor}`, () => ` by ${actorName(actor, names)}`) : by.detail);
}

/** Why a request was rejected, or is stale. */
export const stopReason = (change: ChangeRequest): string | undefined =>
  change.state === 'rejected' ? (change.reason ?? undefined) : overtakingText(change);
