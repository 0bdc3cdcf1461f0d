// The change requests of all projects that wait for the user's approval, and the user's stopped schedules.
import { useQueries } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { allOf, useInbox, useProjects } from '../api/queries';
import { request } from '../api/request';
import { useActor } from '../api/session';
import { hasCode } from '../api/transport';
import { ownStopped } from '../flags/stopped';
import { PageHead, Section } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { CHANGES } from './change';
import { ChangeList } from './ChangeList';

export default function InboxPage(): ReactElement {
  const inbox = useInbox();
  const actor = useActor();
  const isUser = actor.startsWith('user:');
  const projects = useProjects();
  // This takes one request for each project, so it is not polled.
  const lists = useQueries({
    queries: (isUser ? (projects.data ?? []) : []).map(({ name: project }) =>
      allOf(request('get', CHANGES, { path: { project }, query: { state: 'open' } })),
    ),
  });
  const stopped = lists.flatMap(({ data = [] }) => ownStopped(data, actor));
  const reads = [projects, ...lists];
  const failure = reads.find(({ error }) => error && !hasCode(error, 'forbidden'))?.error;
  const hasNoneStopped = stopped.length === 0 && reads.every(({ isLoading }) => !isLoading);
  return (
    <>
      <PageHead
        title="Inbox"
        summary="The change requests that wait for your approval, and your stopped schedules, in all projects."
      />
      {isUser ? (
        <Loaded query={inbox}>
          {({ body: { items } }) =>
            items.length > 0 ? (
              <ChangeList changes={items} namesProject />
            ) : (
              hasNoneStopped && (
                <Empty title="Nothing waits for you">
                  A request appears here while your approval would count, or when a schedule of yours has stopped.
                </Empty>
              )
            )
          }
        </Loaded>
      ) : (
        <Empty title="An API key has no inbox">Only users approve changes. Sign in as a user.</Empty>
      )}
      {failure && <Notice tone="warn">Stopped schedules may be missing here: {failure.message}</Notice>}
      {stopped.length > 0 && (
        <Section
          title="Your stopped schedules"
          summary="These requests will not run. Open one to schedule it again or to withdraw it."
        >
          <ChangeList changes={stopped} namesProject />
        </Section>
      )}
    </>
  );
}
