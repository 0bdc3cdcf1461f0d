// Above the editor: the request that the edit replaces, with what it would have changed.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { request } from '../api/request';
import { Diffs, Gaps } from '../review/Effects';
import { gapsOf } from '../review/gaps';
import { changeHref } from '../shell/links';
import { Loaded, Notice } from '../ui/states';
import { CHANGE, titleOf } from './change';

export function Replaced({ project, id }: { project: string; id: number }): ReactElement {
  return (
    <Loaded query={useRead(request('get', CHANGE, { path: { project, change: id } }))}>
      {({ body }) => (
        <>
          <Notice>
            <p>
              This edit replaces{' '}
              <Link href={changeHref(project, id)}>
                #{id} {titleOf(body)}
              </Link>
              . It starts from the present document, so repeat what you still want of these differences. Its time, its
              rollout plan, its duration, its reason and its comments carry over; approvals do not.
            </p>
          </Notice>
          <Gaps gaps={gapsOf(body.effects ?? [])} />
          <Diffs effects={body.effects ?? []} />
        </>
      )}
    </Loaded>
  );
}
