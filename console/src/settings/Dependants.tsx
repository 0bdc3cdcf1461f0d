// Who and what loses its access when an environment or a project is deleted, and whose approval that needs.
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { useAll, usePolicies } from '../api/queries';
import { request } from '../api/request';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

/** More names of one kind are only counted. */
const NAMES_MAX = 20;

interface Target {
  project: string;
  /** Without it, the whole project is deleted. */
  environment?: string;
}

/** An item's name, and the environments to which it is limited. */
type Described = [name: string, environments: string[] | null | undefined];

interface KindProps<T> {
  label: string;
  list: UseQueryResult<T[]>;
  describe: (item: T) => Described;
  environment?: string;
}

function Kind<T>({ label, list, describe, environment }: KindProps<T>): ReactElement | null {
  if (list.error)
    return (
      <li>
        {label} could not be read: {list.error.message}
      </li>
    );
  const names = (list.data ?? []).map(describe).flatMap(([name, limited]) => {
    if (environment === undefined) return [name];
    if (!limited?.includes(environment)) return [];
    return [limited.length === 1 ? `${name} (has no other environment)` : name];
  });
  if (names.length === 0) return null;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return (
    <li>
      <strong>{label}:</strong> {names.slice(0, NAMES_MAX).join(', ')}
      {more}
    </li>
  );
}

function Approvals({ project, environment }: Target): ReactElement | null {
  const demands = (usePolicies(project).data ?? [])
    .filter((policy) => environment === undefined || policy.environment === environment)
    .filter(({ approvals }) => approvals > 0)
    .map((policy) => `${counted(policy.approvals, 'approval')} for ${policy.environment}`);
  if (demands.length === 0) return null;
  return (
    <Notice tone="warn">
      The deletion needs {demands.join(' and ')}, from other users. Without them, only an emergency change can make it.
    </Notice>
  );
}

export function Dependants({ project, environment }: Target): ReactElement {
  const options = { path: { project }, query: { page_size: 1000 } };
  const keys = useAll(request('get', '/projects/{project}/api-keys', options));
  const members = useAll(request('get', '/projects/{project}/members', options));
  const webhooks = useAll(request('get', '/projects/{project}/webhooks', { path: { project } }));
  const tokens = useAll(request('get', '/projects/{project}/join-tokens', { path: { project } }));
  const rules = useAll(request('get', '/projects/{project}/trust-rules', { path: { project } }));
  const isLoading = [keys, members, webhooks, tokens, rules].some((list) => list.isLoading);
  return (
    <>
      <ul aria-label="What depends on it" aria-busy={isLoading}>
        <Kind label="API keys" list={keys} describe={(key) => [key.name, key.environments]} environment={environment} />
        <Kind
          label="Members"
          list={members}
          describe={({ email, name, subject, environments }) => [email ?? name ?? subject, environments]}
          environment={environment}
        />
        <Kind
          label="Webhooks"
          list={webhooks}
          describe={({ url, environments }) => [url, environments]}
          environment={environment}
        />
        <Kind
          label="Join tokens"
          list={tokens}
          describe={({ name, environments }) => [name, environments]}
          environment={environment}
        />
        <Kind
          label="Trust rules"
          list={rules}
          describe={({ name, environments }) => [name, environments]}
          environment={environment}
        />
      </ul>
      <Approvals project={project} environment={environment} />
    </>
  );
}
