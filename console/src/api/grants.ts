// What the caller's roles allow, for a page that cannot ask the server about each of its rows.
import { createContext, use } from 'react';
import type { Caller } from './session';

export interface Grant {
  /** Absent for all projects. */
  project?: string | null;
  permissions: string[];
  environments?: string[] | null;
  key_prefixes?: string[] | null;
}

export type Target = { project?: string; environment?: string; key?: string };

export const grantsOf = (caller: Caller): Grant[] => ('user' in caller ? caller.grants : [caller.api_key]);

/** The caller's grants, on a page whose rows are of many projects. Such rows name their project, and send no request. */
export const AcrossProjects = createContext<Grant[] | undefined>(undefined);

export const useIsAcrossProjects = (): boolean => use(AcrossProjects) !== undefined;

/** Why no grant allows this. It is a hint: the server may refuse more, such as a change in a suspended project. */
export function refusalBy(grants: Grant[], permission: string, target: Target): string | undefined {
  const { project, environment, key } = target;
  const allows = (grant: Grant): boolean =>
    grant.permissions.includes(permission) &&
    (!grant.project || grant.project === project) &&
    (!environment || (grant.environments?.includes(environment) ?? true)) &&
    (!key || (grant.key_prefixes?.some((prefix) => key.startsWith(prefix)) ?? true));
  return grants.some(allows) ? undefined : `You lack the permission ${permission} here.`;
}
