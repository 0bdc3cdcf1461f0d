// The fields that several dialogs about access share.
import { useId, type ReactElement } from 'react';
import { useAll, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';
import { nameFault } from '../start/names';
import { Field, Select } from '../ui/controls';
import type { FormValues } from '../ui/dialogs';
import { listed } from '../ui/format';

export interface Limits {
  environments?: string[] | null;
  key_prefixes?: string[] | null;
  networks?: string[] | null;
}

export function NetworksField(): ReactElement {
  return (
    <Field
      label="Only from these networks"
      name="networks"
      hint="Such as 10.0.0.0/8, fd00::/8. Empty for all. They cannot be changed later."
    />
  );
}

export const networksOf = ({ text }: FormValues): string[] | undefined => listed(text('networks'));

export function scopeText({ environments, key_prefixes, networks }: Limits): string {
  return [
    environments?.length === 0 ? 'No environment' : (environments?.join(', ') ?? 'All environments'),
    key_prefixes && `keys ${key_prefixes.map((one) => `${one}*`).join(', ')}`,
    networks && `from ${networks.join(', ')}`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** The built-in roles, and the custom ones if the caller may list them. */
export function RoleField({ role, isPlatform }: { role?: string; isPlatform?: boolean }): ReactElement {
  const roles = useAll(useRefusals()('platform:role:read') ? undefined : request('get', '/roles'));
  const custom = (roles.data ?? []).filter((one) => !one.built_in).map(({ name }) => name);
  const options: [string, string][] = [
    ['viewer', 'viewer: reads configs and schemas'],
    ['editor', 'editor: also changes them, and proposes changes'],
    ['admin', 'admin: also approves, reads secrets, and manages the project'],
    ...(isPlatform ? [['platform-admin', 'platform-admin: everything'] as [string, string]] : []),
  ];
  const others = [...new Set([...custom, role ?? 'viewer'])].filter(
    (name) => !options.some(([known]) => known === name),
  );
  return <Select label="Role" name="role" defaultValue={role} options={[...options, ...others]} />;
}

export const USERS = request('get', '/users', { query: { page_size: 1000 } });

/** A user by e-mail address, with suggestions if the caller may list users. */
export function UserField({ label, hint }: { label: string; hint?: string }): ReactElement {
  const id = useId();
  const users = useAll(useRefusals()('platform:user:read') ? undefined : USERS);
  return (
    <>
      <Field label={label} name="subject" list={id} required hint={hint} />
      <datalist id={id}>
        {users.data?.map(({ email }) => (
          <option key={email} value={email} />
        ))}
      </datalist>
    </>
  );
}

/** Like `subjectOf`, for a text that must name a user or a group. */
export async function memberOf(typed: string, project?: string): Promise<string> {
  const subject = await subjectOf(typed, project);
  if (!nameFault(subject.replace(/^group:/, ''))) return subject;
  throw new Error(`"${subject}" is not an e-mail address, the id of a user, or a group such as group:developers.`);
}

/** The id of the user with this e-mail address. Any other text is an id or a group already. */
export async function subjectOf(typed: string, project?: string): Promise<string> {
  const wanted = typed.trim();
  if (!wanted.includes('@')) return wanted;
  try {
    return (await send(request('get', '/user-ids', { query: { email: wanted, project } }))).body.id;
  } catch (error) {
    if (hasCode(error, 'user_not_found')) {
      throw new Error(`No user that you may see has the address ${wanted}. A new user needs an invitation.`, {
        cause: error,
      });
    }
    if (!hasCode(error, 'forbidden')) throw error;
    throw new Error(`You may not look up ${wanted}. Enter the id that this user sees on the page Account.`, {
      cause: error,
    });
  }
}
