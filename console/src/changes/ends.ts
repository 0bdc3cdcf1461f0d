// The ends of temporary changes. Each is a scheduled request of the system, and lists the values that it takes back.
import type { Schemas } from '../api/request';
import { valueName } from '../ui/format';

type Request = Schemas['ChangeRequest'];

/** The end that is still to come for a temporary request. */
export const endOf = (open: Request[], { id }: Request): Request | undefined =>
  open.find(({ ends }) => ends?.change_request === id);

/** The values that an end takes back in these layers of a config. */
export function temporaryValues({ ends }: Request, layers: string[], key: string): Schemas['TemporaryValue'][] {
  return ends?.values.filter((value) => value.key === key && layers.includes(value.environment)) ?? [];
}

/** Whether one of two pointers is within the other. */
export const overlaps = (a: string, b: string): boolean => `${a}/`.startsWith(`${b}/`) || `${b}/`.startsWith(`${a}/`);

/** Such as "/level of log in prod". */
export function placeText({ pointer, key, environment }: Schemas['TemporaryValue']): string {
  return `${pointer === '/killed' ? 'the kill' : valueName(pointer)} of ${key} in ${environment}`;
}
