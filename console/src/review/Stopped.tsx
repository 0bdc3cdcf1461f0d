// The warnings of a dry run, with one notice for all scheduled requests that the change stops.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { changeHref, useProjectName } from '../shell/links';
import { At } from '../ui/controls';
import { counted, sentence } from '../ui/format';
import { Notice } from '../ui/states';
import { stopsOf } from './stops';

export function Stopped({ warnings = [], isScheduled }: { warnings?: string[]; isScheduled?: boolean }): ReactElement {
  const project = useProjectName();
  const { stops, total, others } = stopsOf(warnings);
  return (
    <>
      {total > 0 && (
        <Notice tone="warn">
          <strong>
            This stops {counted(total, 'scheduled step')}
            {isScheduled && ', unless you schedule it as a later step'}
          </strong>
          <ul className="remedies">
            {stops.map(({ id, time, isConditional }) => (
              <li key={id}>
                {project ? <Link href={changeHref(project, id)}>Request #{id}</Link> : `Request #${id}`}
                {time && (
                  <>
                    , planned for <At time={time} />
                  </>
                )}
                {isConditional && ', unless the rollout is aborted'}
              </li>
            ))}
            {total > stops.length && <li>and {total - stops.length} more</li>}
          </ul>
        </Notice>
      )}
      {others.map((warning) => (
        <Notice key={warning} tone="warn">
          {sentence(warning)}
        </Notice>
      ))}
    </>
  );
}
