// Permissions as choices and as a list, each with what it allows.
import type { ComponentProps, ReactElement } from 'react';
import type { Permission } from '../api/queries';
import { Checkbox } from '../ui/controls';
import type { FormValues } from '../ui/dialogs';
import { counted } from '../ui/format';
import { GROUPS, describe, inOrder } from './permissions';
import './access.css';

/** A longer list of permissions is counted until it is unfolded. */
const NAMED_MAX = 3;

export function PermissionText({ name }: { name: string }): ReactElement {
  return (
    <span className="permission">
      {describe(name)[1]} <code>{name}</code>
    </span>
  );
}

export function PermissionChoice({ value, ...input }: ComponentProps<'input'> & { value: string }): ReactElement {
  return <Checkbox name="permissions" value={value} label={<PermissionText name={value} />} {...input} />;
}

export function PermissionFields({ all, chosen }: { all: readonly string[]; chosen: string[] }): ReactElement {
  return (
    <>
      {GROUPS.map((group) => {
        const names = inOrder(all).filter((name) => describe(name)[0] === group);
        return (
          names.length > 0 && (
            <fieldset key={group} className="explained">
              <legend>Permissions: {group.toLowerCase()}</legend>
              {names.map((name) => (
                <PermissionChoice key={name} value={name} defaultChecked={chosen.includes(name)} />
              ))}
            </fieldset>
          )
        );
      })}
    </>
  );
}

export const permissionsOf = ({ all }: FormValues): Permission[] => all('permissions') as Permission[];

/** The permissions of a credential, which is useless without one. */
export function somePermissionsOf(values: FormValues): Permission[] {
  const permissions = permissionsOf(values);
  if (permissions.length === 0) throw new Error('Choose at least one permission.');
  return permissions;
}

export function PermissionList({ names }: { names: string[] }): ReactElement {
  const sorted = inOrder(names);
  const isNamed = names.length > 0 && names.length <= NAMED_MAX;
  return (
    <details className="permissions">
      <summary>
        {isNamed ? sorted.map((name) => describe(name)[1]).join('. ') : counted(names.length, 'permission')}
      </summary>
      <ul>
        {sorted.map((name) => (
          <li key={name}>
            <PermissionText name={name} />
          </li>
        ))}
      </ul>
    </details>
  );
}
