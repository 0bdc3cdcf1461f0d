// The changes of all projects that wait for a restart. The server lists them by project, so they are read only when the
// user asks.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { allOf } from '../api/queries';
import { RowPanel } from '../attention/RowPanel';
import { Gaps, RestartRow } from '../attention/rows';
import type { Gap } from '../attention/useTrouble';
import type { ChangeRequest } from '../changes/change';
import { awaitingRestart } from '../changes/restarts';
import { Button } from '../ui/controls';
import { Loaded, Notice } from '../ui/states';

/** One project after the other, so that many of them do not hold up the alerts of the page. */
async function readWaiting(projects: string[], stop: AbortSignal): Promise<{ changes: ChangeRequest[]; gaps: Gap[] }> {
  const changes: ChangeRequest[] = [];
  const gaps: Gap[] = [];
  for (const project of projects) {
    stop.throwIfAborted();
    await allOf(awaitingRestart(project))
      .queryFn()
      .then(
        (items) => changes.push(...items),
        (error: Error) => gaps.push({ subject: `the changes of ${project}`, reason: error.message }),
      );
  }
  return { changes, gaps };
}

export function Restarts({ projects }: { projects: string[] }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  const waiting = useQuery({
    queryKey: ['awaiting restart', projects],
    queryFn: ({ signal }) => readWaiting(projects, signal),
    enabled: isOpen,
    refetchOnWindowFocus: false,
  });
  return (
    <>
      <div>
        <Button tone="quiet" icon="clock" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide' : 'Show'} the changes that wait for a restart
        </Button>
      </div>
      {isOpen && (
        <Loaded query={waiting}>
          {({ changes, gaps }) => (
            <>
              <RowPanel
                title="Waiting for a restart"
                rows={changes.map((one) => (
                  <RestartRow key={`${one.project}/${one.id}`} change={one} />
                ))}
              />
              <Gaps gaps={gaps} />
              {changes.length + gaps.length === 0 && <Notice>No change waits for a restart.</Notice>}
            </>
          )}
        </Loaded>
      )}
    </>
  );
}
