// The actor of an audit record. A record has no names, so they come from the lists that the caller may read.
import type { ReactNode } from 'react';
import { apiKeyCalls } from '../access/apiKeyCalls';
import { useAll, useProjects, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';

/** Reads only what the caller may read, because each refusal is a record in the audit. */
function useKeys(project: string | undefined): Schemas['ApiKey'][] {
  const refusal = useRefusals({ project })('project:key:read');
  return useAll(refusal ? undefined : apiKeyCalls(project).list).data ?? [];
}

function KeyName({ id, project }: { id: string; project?: string }): ReactNode {
  const key = [...useKeys(project), ...useKeys(undefined)].find((one) => one.id === id);
  return `API key ${key?.name ?? id}`;
}

function UserName({ id, project }: { id: string; project?: string }): ReactNode {
  const refusal = useRefusals({ project })('project:member:read');
  const members = useAll(
    project && !refusal ? request('get', '/projects/{project}/members', { path: { project } }) : undefined,
  );
  const member = members.data?.find(({ subject }) => subject === id);
  return member?.email ?? member?.name ?? `user ${id}`;
}

export function Actor({ record }: { record: Schemas['AuditRecord'] }): ReactNode {
  // The project of a record may be deleted.
  const project = useProjects().data?.find(({ name }) => name === record.project)?.name;
  const [, kind, id = ''] = /^(api-key|user):(.+)$/.exec(record.actor) ?? [];
  if (record.actor_email || !kind) return record.actor_email ?? record.actor;
  return kind === 'user' ? <UserName id={id} project={project} /> : <KeyName id={id} project={project} />;
}
