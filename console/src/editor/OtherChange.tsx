// Names the change that a draft has missed: its config, its author, its version and its request.
import type { ReactElement } from 'react';
import { useRead } from '../api/queries';
import { CONFIG, request, type ConfigPlace } from '../api/request';
import { Passage } from '../changes/Passage';
import { When } from '../ui/controls';
import { author } from '../ui/format';

interface Props {
  place: ConfigPlace;
  /** What its author did, such as "changed this flag while you were editing". */
  deed: string;
}

export function OtherChange({ place, deed }: Props): ReactElement {
  const history = useRead(
    request('get', `${CONFIG}/history`, { path: place, query: { layer: 'effective', page_size: 1 } }),
  );
  const change = history.data?.body.items[0];
  return (
    <>
      <strong>
        {change ? author(change) : 'Someone'} {deed}
        {change?.message ? `: ${change.message}` : '.'}
      </strong>
      {change && (
        <p>
          Version {change.version} of <code>{place.key}</code> in {change.environment ?? place.environment} ·{' '}
          <When at={change.created_at} />
          <Passage project={place.project} review={change.review} />
        </p>
      )}
    </>
  );
}
