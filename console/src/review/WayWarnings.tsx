// The warnings of a review. Those of a request depend on its terms, such as a time within a freeze, so it gets its own
// dry run.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { withQuery, type ApiRequest } from '../api/request';
import { messageOf } from '../alerts/kinds';
import { RESUMABLE, resumableKeys } from '../flags/stopped';
import { sentence } from '../ui/format';
import { Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { dryRun, type DryRun } from './dryRun';
import type { Warning } from './removal';
import { warningsOf } from './stops';
import { Warnings } from './Warnings';
import type { Way } from './ways';

interface Props {
  way: Way;
  call: ApiRequest;
  result: DryRun;
  /** The warnings that the review shows at its top. */
  above: Warning[];
}

export function WayWarnings({ way, call, result, above }: Props): ReactElement {
  const isRequest = 'propose' in way.query;
  const { isScheduled } = way;
  const terms = JSON.stringify({ ...way.query, propose: undefined });
  const settled = useDebounced(terms, 400);
  const dryRunQuery = useQuery({
    queryKey: ['dry run', 'warnings', call, settled],
    queryFn: () => dryRun(withQuery(call, JSON.parse(settled)), true),
    enabled: isRequest && settled === terms,
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
  });
  // The first dry run takes a replaced request for one that is stopped.
  const first = way.replaces && isRequest && !dryRunQuery.error ? undefined : result;
  const impact = ((isRequest && dryRunQuery.data?.result) || first)?.impact;
  const rest = warningsOf(impact).filter(({ message }) => !above.some((one) => one.message === message));
  // `Demands` shows a freeze that is in force.
  const except = isScheduled ? [] : ['frozen'];
  const remedy = isScheduled
    ? 'To keep them, choose a time after the last one.'
    : resumableKeys(result.effects).length > 0 && RESUMABLE;
  return (
    <>
      <Warnings of={{ warning_details: rest }} except={except} remedy={remedy} />
      {isScheduled && dryRunQuery.error && (
        <Notice tone="warn">The check of this schedule failed. {sentence(messageOf(dryRunQuery.error))}</Notice>
      )}
    </>
  );
}
