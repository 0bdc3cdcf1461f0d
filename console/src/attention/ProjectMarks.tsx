// The trouble of a project in a few words. It knows only the alerts, which the server keeps for all environments.
import type { ReactElement } from 'react';
import { rejectingIn } from '../alerts/kinds';
import { useInbox } from '../api/queries';
import { Badge } from '../ui/controls';
import { counted } from '../ui/format';
import { Icon } from '../ui/Icon';
import { useAlerts } from './useTrouble';
import './attention.css';

const MARKS_POLL_MS = 15_000;

export function ProjectMarks({ project, isChecked }: { project: string; isChecked: boolean }): ReactElement {
  const { open, hasMore, rejecting, error, isLoading } = useAlerts(isChecked ? project : undefined, MARKS_POLL_MS);
  const inbox = useInbox();
  const waiting = inbox.data?.body.items.filter((change) => change.project === project).length ?? 0;
  const harms = open.filter(({ harm }) => harm);
  const others = open.filter((alert) => !alert.harm && !rejectingIn(alert)).length;
  return (
    <span className="row project-marks" aria-busy={isLoading}>
      {harms.map(({ id, environment }) => (
        <Badge key={id} tone="bad">
          <Icon name="alert" />
          Worse after a change in {environment}
        </Badge>
      ))}
      {rejecting.map((environment) => (
        <Badge key={environment} tone="bad">
          <Icon name="alert" />
          Instances reject a config in {environment}
        </Badge>
      ))}
      {others > 0 && (
        <Badge tone="warn">
          <Icon name="bell" />
          {hasMore && 'More than '}
          {counted(others, 'open alert')}
        </Badge>
      )}
      {waiting > 0 && (
        <Badge tone="accent">
          <Icon name="request" />
          {counted(waiting, 'request')} for you
        </Badge>
      )}
      {error && <Badge tone="warn">Its alerts cannot be read</Badge>}
      {inbox.error && <Badge tone="warn">Its requests cannot be read</Badge>}
      {isLoading && <Badge>Checking…</Badge>}
      {!isChecked && <Badge>Not checked for alerts</Badge>}
    </span>
  );
}
