// The server's warnings about a change, with one notice for all scheduled requests that it stops.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { messageOf } from '../alerts/kinds';
import { changeHref, useProjectName } from '../shell/links';
import { At } from '../ui/controls';
import { visible } from '../ui/Diff';
import { counted } from '../ui/format';
import { Notice, ServerSentence } from '../ui/states';
import { stopsOf, warningsOf, type Stop, type Warned } from './stops';
import './review.css';

interface StoppedProps {
  stops: Stop[];
  total: number;
  /** What the user can do about it. */
  remedy?: ReactNode;
}

function Stopped({ stops, total, remedy }: StoppedProps): ReactElement {
  const project = useProjectName();
  return (
    <Notice tone="warn">
      <strong>This stops {counted(total, 'scheduled step')}</strong>
      <ul className="remedies">
        {stops.map(({ id, not_before: time, unless_aborted }) => (
          <li key={id}>
            {project ? <Link href={changeHref(project, id)}>Request #{id}</Link> : `Request #${id}`}
            {time && (
              <>
                , planned for <At time={time} />
              </>
            )}
            {unless_aborted && ', unless the rollout is aborted'}
          </li>
        ))}
        {total > stops.length && <li>and {total - stops.length} more</li>}
      </ul>
      {remedy && <p>{remedy}</p>}
    </Notice>
  );
}

interface Props extends Pick<StoppedProps, 'remedy'> {
  of?: Warned;
  /** The codes of what the page shows in another way. */
  except?: string[];
}

/** Warnings with the same code share a notice. */
export function Warnings({ of, except = [], remedy }: Props): ReactElement {
  const all = warningsOf(of).filter(({ code }) => !except.includes(code));
  const { stops, total, others } = stopsOf(all);
  const codes = new Map(others.map(({ message, code }) => [message, code]));
  return (
    <>
      {total > 0 && <Stopped stops={stops} total={total} remedy={remedy} />}
      {[...new Set(codes.values())].map((code) => (
        <Notice key={code} tone="warn">
          {[...codes.keys()]
            .filter((message) => codes.get(message) === code)
            .map((message) => (
              <p key={message}>
                <ServerSentence text={messageOf({ message: visible(message) })} />
              </p>
            ))}
        </Notice>
      ))}
    </>
  );
}
