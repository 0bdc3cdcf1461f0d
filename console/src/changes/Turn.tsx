// On the page of a request: what it waits for, or what has overtaken it.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { changeHref, configHref, href } from '../shell/links';
import { actorName } from '../ui/format';
import { Notice } from '../ui/states';
import { isProposal } from './assistant';
import { overtakingText, type ChangeRequest } from './change';

export function Waiting({ change }: { change: ChangeRequest }): ReactNode {
  const { project, state, stale, starts_by_itself, waits_for, not_before, ready, impact } = change;
  if (state !== 'open' || stale || !starts_by_itself) return null;
  if (waits_for) {
    return (
      <Notice>
        <p>
          This request is queued behind <Link href={changeHref(project, waits_for)}>request #{waits_for}</Link>, and
          starts by itself in its turn.
        </p>
      </Notice>
    );
  }
  if (not_before) return null;
  const when = ready ? 'in a moment' : impact.approvals_needed > 0 ? 'once it is approved' : 'once its checks pass';
  return <Notice>This request starts by itself {when}.</Notice>;
}

/** `isEditable`: whether the page offers to edit it. */
export function Stale({ change, isEditable }: { change: ChangeRequest; isEditable: boolean }): ReactElement {
  const { project, targets, target_count, overtaken_by: by } = change;
  const prefix = target_count === 1 && targets[0]?.kind === 'config' ? targets[0].name : undefined;
  const other = by?.change_request
    ? changeHref(project, by.change_request)
    : by
      ? configHref({ project, environment: by.environment, key: by.key }, { tab: 'history' })
      : href(`/projects/${project}/activity`, { prefix });
  return (
    <Notice tone="warn">
      <strong>This request is stale, and can never be applied</strong>
      <p>
        {overtakingText(change) ?? 'Since it was proposed, something that it builds on has changed.'}{' '}
        <Link href={other}>See what changed</Link>.{' '}
        {isEditable
          ? 'You can edit it, and make it again on the present document.'
          : `${isProposal(change) ? 'The assistant' : actorName(change.created_by, change.names)} can propose it again.`}
      </p>
    </Notice>
  );
}
