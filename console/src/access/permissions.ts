// Every permission in words, and the sets of them that an API key starts from.
import type { Permission } from '../api/queries';

export const GROUPS = [
  'Configs and flags',
  'Schemas',
  'Changes and rollouts',
  'The project',
  'Access',
  'The platform',
] as const;
const [CONFIGS, SCHEMAS, CHANGES, PROJECT, ACCESS, PLATFORM] = GROUPS;

/** In the order in which they are offered. */
export const PERMISSIONS: Record<Permission, [group: (typeof GROUPS)[number], words: string]> = {
  'config:document:read': [CONFIGS, 'Read configs, flags and their history'],
  'config:document:write': [CONFIGS, 'Create, change and roll back configs'],
  'config:document:delete': [CONFIGS, 'Delete configs'],
  'config:secret:read': [CONFIGS, 'Read secret values as plain text'],
  'config:flag:evaluate': [CONFIGS, 'Evaluate flags, without seeing their rules'],
  'config:schema:read': [SCHEMAS, 'Read schemas'],
  'config:schema:write': [SCHEMAS, 'Add schemas and their versions'],
  'config:schema:delete': [SCHEMAS, 'Delete schemas'],
  'config:contract:write': [SCHEMAS, 'Register and delete the contracts of applications'],
  'fleet:instance:report': [CHANGES, 'Report as an instance, to take part in rollouts'],
  'change:request:propose': [CHANGES, 'Propose changes and rollouts'],
  'change:request:approve': [CHANGES, 'Approve and reject change requests'],
  'change:emergency:write': [CHANGES, 'Skip approvals and freezes in an emergency'],
  'project:policy:write': [CHANGES, 'Set and delete the policies that protect environments'],
  'project:project:read': [PROJECT, 'See the project and its quotas'],
  'project:project:write': [PROJECT, 'Change the settings of the project'],
  'project:environment:read': [PROJECT, 'See environments'],
  'project:environment:write': [PROJECT, 'Create environments, and change their bases'],
  'project:environment:delete': [PROJECT, 'Delete environments'],
  'project:alert:acknowledge': [PROJECT, 'Acknowledge alerts'],
  'project:webhook:write': [PROJECT, 'See and manage webhooks'],
  'audit:record:read': [PROJECT, 'Read the audit'],
  'project:member:read': [ACCESS, 'See members and their roles'],
  'project:member:write': [ACCESS, 'Give and remove roles'],
  'project:key:read': [ACCESS, 'See API keys, without their secrets'],
  'project:key:write': [ACCESS, 'Create and revoke API keys'],
  'project:enrolment:write': [ACCESS, 'Manage join tokens, trust rules and enrolled instances'],
  'project:project:create': [PLATFORM, 'Create projects'],
  'project:project:delete': [PLATFORM, 'Delete projects'],
  'platform:quota:write': [PLATFORM, 'Change the quotas of projects'],
  'platform:user:read': [PLATFORM, 'See users and invitations'],
  'platform:user:write': [PLATFORM, 'Invite, change and deactivate users'],
  'platform:group:read': [PLATFORM, 'See groups'],
  'platform:group:write': [PLATFORM, 'Create, change and delete groups'],
  'platform:organisation:read': [PLATFORM, 'See organisations'],
  'platform:organisation:write': [PLATFORM, 'Change organisations, their members and their projects'],
  'platform:role:read': [PLATFORM, 'See roles'],
  'platform:role:write': [PLATFORM, 'Create, change and delete roles'],
  'cluster:member:read': [PLATFORM, 'See the nodes of the cluster'],
  'cluster:member:write': [PLATFORM, 'Operate the cluster'],
};

const ORDER = Object.keys(PERMISSIONS);

/** The group and the words of a permission, also of one that only a newer server knows. */
export function describe(name: string): [group: string, words: string] {
  return ORDER.includes(name) ? PERMISSIONS[name as Permission] : [PLATFORM, 'A permission of a newer release'];
}

export function inOrder(names: readonly string[]): string[] {
  return names.toSorted((a, b) => ORDER.indexOf(a) - ORDER.indexOf(b));
}

/** Only users approve requests and acknowledge alerts, so a key has no use for those permissions. */
export const KEY_PERMISSIONS: Permission[] = [
  'config:document:read',
  'config:document:write',
  'config:document:delete',
  'config:secret:read',
  'config:flag:evaluate',
  'config:schema:read',
  'config:schema:write',
  'config:schema:delete',
  'config:contract:write',
  'fleet:instance:report',
  'project:environment:read',
  'project:environment:write',
  'project:environment:delete',
  'project:project:read',
  'project:key:read',
  'project:key:write',
  'audit:record:read',
  'change:request:propose',
  'change:emergency:write',
  'project:policy:write',
  'project:webhook:write',
  'project:enrolment:write',
];

/** A key of the platform may have them all, because it can give others only what it has. */
export const PLATFORM_KEY_PERMISSIONS = ORDER as Permission[];

export const FOR_SERVICES: Permission[] = ['config:document:read', 'fleet:instance:report'];

export const FOR_PIPELINES: Permission[] = [
  'config:document:read',
  'config:document:write',
  'config:document:delete',
  'config:schema:read',
  'config:schema:write',
  'change:request:propose',
  'project:environment:read',
];
