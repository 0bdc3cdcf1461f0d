// The authors by whom the activity can be filtered.
import { useAll, useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { author } from '../ui/format';

/** Pairs of actor and name: those of recent and of shown changes, and the members and keys that the caller may list. */
export function useAuthors(project: string, shown: Schemas['ActivityItem'][], chosen: string): [string, string][] {
  const refusals = useRefusals({ project });
  const options = { path: { project }, query: { page_size: 200 } };
  const recent = useRead(
    refusals('config:document:read') ? undefined : request('get', '/projects/{project}/activity', options),
  );
  const members = useAll(
    refusals('project:member:read') ? undefined : request('get', '/projects/{project}/members', options),
  );
  const keys = useAll(
    refusals('project:key:read') ? undefined : request('get', '/projects/{project}/api-keys', options),
  );
  const names = new Map<string, string>(chosen ? [[chosen, author({ created_by: chosen })]] : []);
  for (const change of [...(recent.data?.body.items ?? []), ...shown]) names.set(change.created_by, nameOf(change));
  for (const { subject, name, email } of members.data ?? []) {
    if (email) names.set(`user:${subject}`, name ? `${name} (${email})` : email);
  }
  for (const { id, name } of keys.data ?? []) names.set(`api-key:${id}`, `${name} (API key)`);
  return [...names].sort(([, a], [, b]) => a.localeCompare(b));
}

function nameOf(change: Schemas['ActivityItem']): string {
  const { created_by: actor, created_by_name: name, created_by_email: email } = change;
  const detail = actor.startsWith('api-key:') ? 'API key' : email;
  return name && detail ? `${name} (${detail})` : author(change);
}
