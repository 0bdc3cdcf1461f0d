// The environments that a project still needs, to have those that a user has listed.
import type { Schemas } from '../api/request';
import { checkName } from './names';

export const BASE = 'base';
/** The environment that the server gives to every new project. */
export const DEFAULT = 'default';

type Environment = Pick<Schemas['Environment'], 'name' | 'base' | 'abstract'>;

/** The environments of a list with commas, after their base. */
export function wantedEnvironments(list: string, hasBase: boolean): Environment[] {
  const names = [...new Set(list.split(',').map((name) => name.trim()))].filter(Boolean);
  names.forEach(checkName);
  if (!hasBase || names.length === 0) return names.map((name) => ({ name }));
  if (names.includes(BASE)) throw new Error(`The shared base is named ${BASE}. Remove that name from the list.`);
  return [{ name: BASE, abstract: true }, ...names.map((name) => ({ name, base: BASE }))];
}

/** The order in which to offer environments: a shared base, which reaches all others, and then the protected ones. */
export function protectedFirst<T extends Environment>(environments: T[], protectedNames: string[]): T[] {
  const rank = ({ name, abstract }: T): number => (abstract ? 0 : protectedNames.includes(name) ? 1 : 2);
  return environments.toSorted((a, b) => rank(a) - rank(b));
}

/** Those that do not exist yet. One that exists in another form is refused, because it would not be what was asked for. */
export function missingEnvironments(wanted: Environment[], existing: Environment[]): Environment[] {
  return wanted.filter(({ name, base, abstract }) => {
    const found = existing.find((one) => one.name === name);
    if (!found) return true;
    if (found.base === base && !found.abstract === !abstract) return false;
    const form = found.abstract ? 'is only a base' : `inherits from ${found.base ?? 'nothing'}`;
    throw new Error(`${name} exists already, and ${form}. Change the list, or the choice of a shared base.`);
  });
}
