// The change requests of all projects that wait for the user's approval.
import type { ReactElement } from 'react';
import { useInbox } from '../api/queries';
import { useActor } from '../api/session';
import { PageHead } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { ChangeList } from './ChangeList';

export default function InboxPage(): ReactElement {
  const inbox = useInbox();
  const isUser = useActor().startsWith('user:');
  return (
    <>
      <PageHead title="Inbox" summary="The change requests that wait for your approval, in all projects." />
      {isUser ? (
        <Loaded query={inbox}>
          {({ body: { items } }) =>
            items.length > 0 ? (
              <ChangeList changes={items} namesProject />
            ) : (
              <Empty title="Nothing waits for you">A request appears here while your approval would count.</Empty>
            )
          }
        </Loaded>
      ) : (
        <Empty title="An API key has no inbox">Only users approve changes. Sign in as a user.</Empty>
      )}
    </>
  );
}
