// The change requests of all projects that wait for the user: to be approved, confirmed, applied, or made again.
import type { ReactElement } from 'react';
import { INBOX_MAX, useInbox, useProposals, useReadyRequests, useStoppedRequests } from '../api/queries';
import { useActor } from '../api/session';
import { PageHead, Section } from '../ui/layout';
import { Empty, Failure, Loaded, Notice } from '../ui/states';
import { ChangeList } from './ChangeList';

export default function InboxPage(): ReactElement {
  const inbox = useInbox();
  const ready = useReadyRequests();
  const toApply = ready.data?.body.items ?? [];
  const proposals = useProposals();
  const toConfirm = proposals.data?.body.items ?? [];
  const isUser = useActor().startsWith('user:');
  const stops = useStoppedRequests();
  const stopped = stops.data?.body.items ?? [];
  const own = [proposals, ready, stops];
  const hasNoOwn = own.every(({ data }) => data?.body.items.length === 0);
  const isCut = [inbox, ...own].some(({ data }) => (data?.body.items.length ?? 0) >= INBOX_MAX);
  return (
    <>
      <PageHead
        title="Inbox"
        summary="The change requests that wait for your approval or confirmation, and your own that are ready or have stopped, in all projects."
      />
      {isCut && (
        <Notice tone="warn">A list here ends at {INBOX_MAX} requests, and may be cut. Their projects list all.</Notice>
      )}
      {isUser ? (
        <Loaded query={inbox}>
          {({ body: { items } }) =>
            items.length > 0 ? (
              <ChangeList changes={items} namesProject />
            ) : (
              hasNoOwn && (
                <Empty title="Nothing waits for you">
                  A request appears here while your approval would count, when your assistant proposes it, and when one
                  of yours is ready, rejected or stale.
                </Empty>
              )
            )
          }
        </Loaded>
      ) : (
        <Empty title="An API key has no inbox">Only users approve changes. Sign in as a user.</Empty>
      )}
      {proposals.error && <Failure error={proposals.error} retry={proposals.refetch} />}
      {toConfirm.length > 0 && (
        <Section
          title="Proposed by your assistants"
          summary="These proposals change nothing until a person confirms them."
        >
          <ChangeList changes={toConfirm} namesProject />
        </Section>
      )}
      {ready.error && <Failure error={ready.error} retry={ready.refetch} />}
      {toApply.length > 0 && (
        <Section
          title="Ready for you to apply"
          summary="These requests of yours change nothing until somebody applies them."
        >
          <ChangeList changes={toApply} namesProject />
        </Section>
      )}
      {stops.error && <Failure error={stops.error} retry={stops.refetch} />}
      {stopped.length > 0 && (
        <Section
          title="Your stopped requests"
          summary="These are stale, or were rejected in the last week. Open one to see why, and to make it again."
        >
          <ChangeList changes={stopped} namesProject />
        </Section>
      )}
    </>
  );
}
