// The entries of the navigation, which the palette offers too.
import type { Permission } from '../api/queries';
import type { IconName } from '../ui/Icon';

export interface Destination {
  name: string;
  icon: IconName;
  path: string;
  /** The starts of other paths that belong to it. */
  also?: string[];
  /** The permission without which the page shows nothing. */
  needs?: Permission;
  /** What the number beside the name counts. */
  counts?: 'inbox' | 'alerts';
}

export function projectPages(project: string): Destination[] {
  const root = `/projects/${project}`;
  return [
    { name: 'Matrix', icon: 'matrix', path: root, also: [`${root}/config`, `${root}/edit`] },
    { name: 'Flags', icon: 'flag', path: `${root}/flags` },
    { name: 'Compare', icon: 'compare', path: `${root}/compare` },
    { name: 'Change requests', icon: 'request', path: `${root}/changes`, also: [`${root}/changes/`] },
    { name: 'Fleet', icon: 'fleet', path: `${root}/fleet` },
    { name: 'Activity', icon: 'activity', path: `${root}/activity` },
    { name: 'Schemas', icon: 'schema', path: `${root}/schemas`, also: [`${root}/schemas/edit`] },
    { name: 'Policies', icon: 'shield', path: `${root}/policies` },
    { name: 'Alerts', icon: 'bell', path: `${root}/alerts`, counts: 'alerts' },
    { name: 'Webhooks', icon: 'send', path: `${root}/webhooks`, needs: 'project:webhook:write' },
    { name: 'Access', icon: 'key', path: `${root}/access` },
    { name: 'Audit', icon: 'audit', path: `${root}/audit`, needs: 'audit:record:read' },
  ];
}

export const OWN_PAGES: Destination[] = [{ name: 'Inbox', icon: 'inbox', path: '/inbox', counts: 'inbox' }];

export const PLATFORM_PAGES: Destination[] = [
  { name: 'Projects', icon: 'folder', path: '/' },
  { name: 'Users and roles', icon: 'user', path: '/access', needs: 'platform:user:read' },
  { name: 'Platform audit', icon: 'audit', path: '/audit', needs: 'audit:record:read' },
  { name: 'Cluster', icon: 'cluster', path: '/cluster', needs: 'cluster:member:read' },
];
