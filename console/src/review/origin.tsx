// The request that a reviewed change replaces or tries again, and what the review says about its terms.
import { useState, type ReactNode } from 'react';
import { useRead } from '../api/queries';
import { request } from '../api/request';
import { CHANGE, type ChangeRequest } from '../changes/change';
import { useProjectName } from '../shell/links';
import { At, Checkbox } from '../ui/controls';
import { sentence } from '../ui/format';
import { Notice } from '../ui/states';
import type { Bypass } from './dryRun';
import { keptTerms, type Terms } from './terms';
import type { Way } from './ways';

export interface Origin {
  change?: ChangeRequest;
  kept: Terms;
  isLoading: boolean;
  error: Error | null;
}

export function useOrigin(id?: number): Origin {
  const project = useProjectName();
  const [now] = useState(Date.now);
  const { data, isLoading, error } = useRead(
    project && id ? request('get', CHANGE, { path: { project, change: id } }) : undefined,
  );
  return { change: data?.body, kept: keptTerms(data?.body ?? {}, now), isLoading, error };
}

interface Props {
  origin: Origin;
  way: Way;
  bypass: Bypass;
  onBypass: (next: Bypass) => void;
  isLocked: boolean;
}

export function OriginTerms({ origin: { change, kept, error }, way, bypass, onBypass, isLocked }: Props): ReactNode {
  if (!change) {
    return (
      error && (
        <Notice tone="warn">
          The earlier request cannot be read, so its time and its reason are not kept. {sentence(error.message)}
        </Notice>
      )
    );
  }
  const { id, not_before, waive = [] } = change;
  const others = bypass.waive.filter((consumer) => !waive.includes(consumer));
  return (
    <>
      {not_before && !way.isScheduled && (
        <Notice tone="warn">
          #{id} was scheduled for <At time={not_before} />
          {kept.not_before ? '. This change gives up that time.' : ', which has passed. This change is not scheduled.'}
        </Notice>
      )}
      {waive.length > 0 && !bypass.isEmergency && (
        <Checkbox
          label={`Waive the contracts that #${id} waives: ${waive.join(', ')}`}
          disabled={isLocked}
          checked={waive.every((consumer) => bypass.waive.includes(consumer))}
          onChange={({ target }) => onBypass({ ...bypass, waive: target.checked ? [...others, ...waive] : others })}
        />
      )}
    </>
  );
}
