// The services that read a change only at their start, and have not tested it.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import type { ChangeRequest } from '../changes/change';
import { serviceName } from '../changes/restarts';
import { fleetHref } from '../shell/links';
import { At, EnvironmentBadge } from '../ui/controls';

export function Awaited({ change: { project, guard } }: { change: ChangeRequest }): ReactNode {
  const services = guard?.awaited ?? [];
  const isWaiting = guard?.state === 'waiting';
  if (services.length === 0 && !isWaiting) return null;

  const title = isWaiting ? 'Awaited restarts' : guard?.untested ? 'Never tested by' : 'Not tested yet by';
  return (
    <div className="part" role="group" aria-label={title}>
      <h3>{title}</h3>
      {isWaiting && (
        <p>
          The guard waits until <At time={guard.ends_at} />, and then ends untested. Guardian restarts nothing itself.
        </p>
      )}
      {services.length > 0 && (
        <ul className="named">
          {services.map((one) => (
            <li key={`${one.environment}/${one.service}`} className="row">
              <Link
                href={fleetHref(project, { env: one.environment, labels: one.service && `service=${one.service}` })}
              >
                {serviceName(one)}
              </Link>{' '}
              <EnvironmentBadge name={one.environment} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
