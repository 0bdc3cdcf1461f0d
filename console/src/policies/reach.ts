// Finds the keys that an exception names in vain, because an earlier exception matches them first.
import type { Schemas } from '../api/request';

type Exception = Schemas['PolicyException'];

export interface Shadow {
  /** The index of the first exception that is in the way. */
  by: number;
  /** The keys and prefixes to which the exception never applies; nothing if that is true of all. */
  names?: string[];
}

/** Keys as they are, and prefixes with a star, which no key has. */
function namesOf({ keys = [], prefixes = [], schema }: Exception): string[] {
  const names = [...keys, ...prefixes.map((prefix) => `${prefix}*`)];
  return names.length === 0 && schema ? ['*'] : names;
}

const covers = (wide: string, name: string): boolean =>
  wide.endsWith('*') ? name.startsWith(wide.slice(0, -1)) : name === wide;

export function shadowOf(exception: Exception, earlier: Exception[]): Shadow | undefined {
  const takes = (other: Exception, name: string): boolean =>
    (!other.schema || other.schema === exception.schema) && namesOf(other).some((wide) => covers(wide, name));
  const all = namesOf(exception);
  const lost = all.filter((name) => earlier.some((other) => takes(other, name)));
  if (lost.length === 0) return undefined;
  const by = earlier.findIndex((other) => lost.some((name) => takes(other, name)));
  return { by, names: lost.length < all.length ? lost : undefined };
}
