// The warning that a policy needs every user who may approve, so that none of them can get a change of their own approved.
import { skipToken, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ApiRequest } from '../api/request';
import { dryRun } from '../review/dryRun';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

/**
 * The server's own warning counts the author among the approvers, so `stricter` asks it about one approval more. It is
 * absent if the policy itself names no spare approver.
 */
export function NoSpare({ approvals, stricter }: { approvals: number; stricter?: ApiRequest }): ReactNode {
  const dryRunQuery = useQuery({
    queryKey: ['dry run', stricter],
    queryFn: stricter ? () => dryRun(stricter) : skipToken,
    gcTime: 0,
  });
  if (stricter && !dryRunQuery.data?.result.lacks_approvers) return null;
  return (
    <Notice tone="warn">
      Only {counted(approvals, 'user')} may approve here, and nobody approves their own request. Until there are more, a
      change by {approvals === 1 ? 'that user' : 'one of them'} can pass this policy, or loosen it, only as an emergency
      change.
    </Notice>
  );
}
