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

/** The pages of a project, by the titles of their groups. */
export function projectGroups(project: string): Record<string, Destination[]> {
  const root = `/projects/${project}`;
  const configPages = ['config', 'edit', 'drafts', 'import'].map((page) => `${root}/${page}`);
  return {
    Configure: [
      { name: 'Configs', icon: 'matrix', path: root, also: configPages },
      { name: 'Flags', icon: 'flag', path: `${root}/flags` },
      { name: 'Segments', icon: 'user', path: `${root}/segments` },
      { name: 'Schemas', icon: 'schema', path: `${root}/schemas`, also: [`${root}/schemas/edit`] },
    ],
    Release: [
      { name: 'Compare', icon: 'compare', path: `${root}/compare` },
      { name: 'Change requests', icon: 'request', path: `${root}/changes`, also: [`${root}/changes/`] },
      { name: 'Policies', icon: 'shield', path: `${root}/policies` },
    ],
    Observe: [
      { name: 'Alerts', icon: 'bell', path: `${root}/alerts`, counts: 'alerts' },
      { name: 'Fleet', icon: 'fleet', path: `${root}/fleet` },
      { name: 'Activity', icon: 'activity', path: `${root}/activity` },
    ],
    Manage: [
      { name: 'Access', icon: 'key', path: `${root}/access` },
      { name: 'Webhooks', icon: 'send', path: `${root}/webhooks`, needs: 'project:webhook:write' },
      { name: 'Audit', icon: 'audit', path: `${root}/audit`, needs: 'audit:record:read' },
      { name: 'Settings', icon: 'settings', path: `${root}/settings` },
    ],
  };
}

/** Every page of a project, with those that are reached from other pages. */
export function projectPages(project: string): Destination[] {
  const root = `/projects/${project}`;
  return [
    { name: 'Get started', icon: 'check', path: `${root}/start` },
    ...Object.values(projectGroups(project)).flat(),
    { name: 'Edit several configs', icon: 'edit', path: `${root}/drafts` },
    { name: 'Import and export', icon: 'upload', path: `${root}/import` },
  ];
}

/** The names of the pages that a project without configs shows. */
export const FIRST_PAGES = ['Get started', 'Configs', 'Flags', 'Access', 'Settings'];

export const OWN_PAGES: Destination[] = [
  { name: 'Home', icon: 'folder', path: '/' },
  { name: 'Inbox', icon: 'inbox', path: '/inbox', counts: 'inbox' },
];

export const PLATFORM_PAGES: Destination[] = [
  { name: 'Users and roles', icon: 'user', path: '/access', needs: 'platform:user:read' },
  { name: 'Platform audit', icon: 'audit', path: '/audit', needs: 'audit:record:read' },
  { name: 'Cluster', icon: 'cluster', path: '/cluster', needs: 'cluster:member:read' },
];
