// The configs behind an alert about rejecting instances, each with its Undo.
import type { ReactElement } from 'react';
import { leading } from '../fleet/readers';
import { useFleets } from '../fleet/useFleets';
import { Gaps, RejectionRow } from './rows';

/** The alert names no key, since not everyone who sees it may read every config. */
export function RejectedKeys({ project, environment }: { project: string; environment: string }): ReactElement {
  const [fleet] = useFleets(project, [environment]);
  const { rejections = [], gap, isLoading } = fleet ?? {};
  return (
    <>
      {rejections.length > 0 && (
        <ul className="troubles" aria-label={`Rejected configs of ${environment}`}>
          {leading(rejections).map((rejection) => (
            <RejectionRow key={rejection.key} project={project} rejection={rejection} />
          ))}
        </ul>
      )}
      {gap ? (
        <Gaps gaps={[{ subject: `the instances of ${environment}`, reason: gap }]} />
      ) : (
        rejections.length === 0 &&
        !isLoading && <small>Right now, no live instance rejects a config that you may read.</small>
      )}
    </>
  );
}
