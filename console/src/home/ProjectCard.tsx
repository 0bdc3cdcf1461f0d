// A project, with its trouble in a few words.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { counted } from '../ui/format';
import { Icon } from '../ui/Icon';
import type { Overview } from './useOverview';

export function ProjectCard({ project, overview }: { project: Schemas['Project']; overview: Overview }): ReactElement {
  const { name, display_name, suspension } = project;
  const title = display_name || name;
  const isOwn = (one: { project: string }): boolean => one.project === name;
  const others = overview.otherAlerts.filter(isOwn).length;
  const waiting = [...overview.toApprove, ...overview.toApply].filter(isOwn).length;
  return (
    <Link className="panel" href={`/projects/${name}`}>
      <span className="row">
        <strong>{title}</strong>
        {title.toLowerCase().replaceAll(' ', '-') !== name && <code className="muted">{name}</code>}
        {suspension && <Badge tone="warn">suspended</Badge>}
      </span>
      <span className="row project-marks">
        {overview.harms.filter(isOwn).map(({ id, environment }) => (
          <Badge key={id} tone="bad">
            <Icon name="alert" />
            Worse after a change in {environment}
          </Badge>
        ))}
        {overview.rejections.filter(isOwn).map(({ id, environment }) => (
          <Badge key={id} tone="bad">
            <Icon name="alert" />
            Instances reject a config in {environment}
          </Badge>
        ))}
        {others > 0 && (
          <Badge tone="warn">
            <Icon name="bell" />
            {counted(others, 'open alert')}
          </Badge>
        )}
        {waiting > 0 && (
          <Badge tone="accent">
            <Icon name="request" />
            {counted(waiting, 'request')} for you
          </Badge>
        )}
      </span>
    </Link>
  );
}
