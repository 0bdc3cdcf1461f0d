// The change requests that match a text. The server has no such filter, so all pages of the list are read.
import { useState, type ReactElement } from 'react';
import { useAll } from '../api/queries';
import { withQuery, type ApiRequest, type Schemas } from '../api/request';
import { Button } from '../ui/controls';
import { counted } from '../ui/format';
import { Empty, Loaded } from '../ui/states';
import { ChangeList } from './ChangeList';
import { matchesRequest } from './filter';

const PAGE_SIZE = 100;

interface Props {
  call: ApiRequest<Schemas['ChangeRequestList']>;
  text: string;
  pollMs?: number;
}

export function MatchingChanges({ call, text, pollMs }: Props): ReactElement {
  const all = useAll(withQuery(call, { page_size: 1000 }), pollMs);
  const [count, setCount] = useState(PAGE_SIZE);
  return (
    <Loaded query={all}>
      {(changes) => {
        const found = changes.filter((change) => matchesRequest(text, change));
        const cut = changes.filter(({ targets, target_count }) => target_count > targets.length).length;
        return (
          <>
            <p className="muted" role="status">
              Found {found.length.toLocaleString('en')} of {counted(changes.length, 'request')}.
              {found.length > count && ` The newest ${count.toLocaleString('en')} are shown.`}
              {cut > 0 && ` In ${counted(cut, 'large request')}, only the first 100 keys were searched.`}
            </p>
            {found.length > 0 ? (
              <ChangeList changes={found.slice(0, count)} />
            ) : (
              <Empty title="No change request matches">
                The filter searches the number, the message, the keys, the author and the reason for the end, in the
                chosen state and environment. It does not search comments or values.
              </Empty>
            )}
            {found.length > count && (
              <div>
                <Button onClick={() => setCount(count + PAGE_SIZE)}>Show more</Button>
              </div>
            )}
          </>
        );
      }}
    </Loaded>
  );
}
