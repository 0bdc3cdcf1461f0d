// What outlasts a deleted environment.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useAll } from '../api/queries';
import { request } from '../api/request';
import { CHANGES, titleOf } from '../changes/change';
import { changeHref } from '../shell/links';
import { Notice } from '../ui/states';

export function LeftBehind({ project, environment }: { project: string; environment: string }): ReactElement {
  const open = useAll(request('get', CHANGES, { path: { project }, query: { state: 'open', environment } }));
  return (
    <>
      {open.error && <Notice tone="warn">Its open requests could not be read: {open.error.message}</Notice>}
      {!!open.data?.length && (
        <Notice tone="warn">
          <p>
            These open requests reach {environment}, and stay open. One that changes {environment} itself can then only
            be withdrawn, on its page.
          </p>
          {open.data.map((change) => (
            <p key={change.id}>
              <Link href={changeHref(project, change.id)}>
                #{change.id} {titleOf(change)}
              </Link>
            </p>
          ))}
        </Notice>
      )}
      <p aria-busy={open.isLoading}>Its alerts stay on the page Alerts, where you can acknowledge them.</p>
    </>
  );
}
