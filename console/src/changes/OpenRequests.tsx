// The open requests that change a config. Another change to their values would make them stale.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { POLL_MS, useAll } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { changeHref } from '../shell/links';
import { Notice } from '../ui/states';
import { CHANGES, StateBadge, titleOf } from './change';

export function OpenRequests({ place: { project, environment, key } }: { place: ConfigPlace }): ReactNode {
  const open = useAll(request('get', CHANGES, { path: { project }, query: { state: 'open', environment } }), POLL_MS);
  if (open.error)
    return <Notice tone="warn">Open requests and rollouts could not be read: {open.error.message}</Notice>;
  const near = (open.data ?? []).filter(
    ({ stale, ends, targets }) =>
      !stale && !ends && targets.some(({ kind, name }) => kind === 'config' && name === key),
  );
  if (near.length === 0) return null;
  return (
    <Notice>
      {near.map((change) => (
        <p key={change.id}>
          {change.state === 'rolling' ? 'A rollout changes this config:' : 'An open request changes this config:'}{' '}
          <Link href={changeHref(project, change.id)}>
            #{change.id} {titleOf(change)}
          </Link>{' '}
          <StateBadge change={change} />
        </p>
      ))}
    </Notice>
  );
}
