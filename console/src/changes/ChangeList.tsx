// Change requests as a list.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { changeHref } from '../shell/links';
import { duration } from '../rollout/plan';
import { At, EnvironmentBadges, When } from '../ui/controls';
import { counted } from '../ui/format';
import { authorsOf } from './assistant';
import { StateBadge, stopReason, subject, titleOf, type ChangeRequest } from './change';
import { servicesText } from './restarts';
import './changes.css';

export function ChangeList({
  changes,
  namesProject,
}: {
  changes: ChangeRequest[];
  namesProject?: boolean;
}): ReactElement {
  return (
    <ol className="panel requests" aria-label="Change requests">
      {changes.map((change) => (
        <li key={`${change.project}/${change.id}`} className="page-head">
          <div>
            <div className="row">
              <Link href={changeHref(change.project, change.id)}>{titleOf(change)}</Link>
              <StateBadge change={change} />
            </div>
            <small>
              {namesProject && `${change.project} `}#{change.id} · {subject(change)} · {authorsOf(change)} ·{' '}
              <When at={change.created_at} />
              {change.state === 'open' && change.not_before && (
                <>
                  {' '}
                  · scheduled for <At time={change.not_before} />
                </>
              )}
              {change.for_seconds && ` · temporary, for ${duration(change.for_seconds)}`}
              {stopReason(change) && ` · ${stopReason(change)}`}
              {change.state === 'aborted' && change.reason && ` · ${change.reason}`}
              {change.guard?.state === 'waiting' && ` · waits for ${servicesText(change.guard.awaited)}`}
              {change.guard?.reason && ` · ${change.guard.reason}`}
              {change.comment_count > 0 && ` · ${counted(change.comment_count, 'comment')}`}
            </small>
          </div>
          <EnvironmentBadges names={change.impact.environments} />
        </li>
      ))}
    </ol>
  );
}
