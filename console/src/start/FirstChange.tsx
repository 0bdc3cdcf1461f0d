// The parts of the steps that lead to a first rollout: protecting an environment, and changing one of its configs.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useRead, useRefusals, useWriteRefusal } from '../api/queries';
import { request } from '../api/request';
import { StateBadge, titleOf, type ChangeRequest } from '../changes/change';
import { protect } from '../policies/edit';
import { changeHref, editorHref } from '../shell/links';
import { Button } from '../ui/controls';

interface Props {
  project: string;
  environment: string;
  tone?: 'primary';
}

export function Protect({ project, environment, tone }: Props): ReactElement {
  const refusal = useRefusals({ project, environment })('project:policy:write');
  return (
    <Button icon="shield" tone={tone} refusal={refusal} onClick={() => protect(project, environment)}>
      Protect {environment}
    </Button>
  );
}

export function ChangeConfig({ project, environment, tone }: Props): ReactElement {
  const call = request('get', '/projects/{project}/environments/{environment}/configs', {
    path: { project, environment },
    query: { page_size: 1 },
  });
  const key = useRead(call).data?.body.items[0]?.key;
  const refusal = useWriteRefusal(project, environment) ?? (!key && `${environment} has no config yet.`);
  return (
    <Button tone={tone} refusal={refusal} to={editorHref({ project, environment, key: key ?? '' })}>
      Change {key ?? 'a config'} in {environment}
    </Button>
  );
}

export function RequestLine({ change }: { change: ChangeRequest }): ReactElement {
  return (
    <div className="row">
      <Link href={changeHref(change.project, change.id)}>
        #{change.id} {titleOf(change)}
      </Link>
      <StateBadge change={change} />
    </div>
  );
}
