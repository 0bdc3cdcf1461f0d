/** The operator `sem_ver`: Semantic Versioning 2.0.0, with an optional `v`, and with `1` and `1.2` as short forms. */

import { order, text } from './coercion.js';

const NUMBER = String.raw`(0|[1-9]\d*)`;
const WORDS = String.raw`[\da-z-]+(?:\.[\da-z-]+)*`;
const VERSION = new RegExp(
  String.raw`^v?${NUMBER}(?:\.${NUMBER}(?:\.${NUMBER}(?:-(${WORDS}))?(?:\+${WORDS})?)?)?$`,
  'i',
);

/** The numbers are text, because they may have any length. */
export interface Version {
  readonly major: string;
  readonly minor: string;
  readonly patch: string;
  readonly preRelease: readonly string[] | undefined;
}

export const VERSION_TESTS = new Map<unknown, (a: Version, b: Version) => boolean>([
  ['=', (a, b) => precedence(a, b) === 0],
  ['!=', (a, b) => precedence(a, b) !== 0],
  ['<', (a, b) => precedence(a, b) < 0],
  ['<=', (a, b) => precedence(a, b) <= 0],
  ['>', (a, b) => precedence(a, b) > 0],
  ['>=', (a, b) => precedence(a, b) >= 0],
  ['^', (a, b) => a.major === b.major],
  ['~', (a, b) => a.major === b.major && a.minor === b.minor],
]);

/** A number counts with its text, unless flagd would write it with an exponent. */
export function parseVersion(value: unknown): Version | undefined {
  const isPlainNumber = typeof value === 'number' && (value === 0 || (value >= 1e-4 && value < 1e6));
  const parts = typeof value === 'string' || isPlainNumber ? VERSION.exec(text(value)) : null;
  if (!parts) return undefined;
  const preRelease = parts[4]?.split('.');
  if (preRelease?.some((part) => /^0\d+$/.test(part))) return undefined;
  return { major: parts[1] ?? '0', minor: parts[2] ?? '0', patch: parts[3] ?? '0', preRelease };
}

function precedence(a: Version, b: Version): number {
  const sign = compareNumbers(a.major, b.major) || compareNumbers(a.minor, b.minor) || compareNumbers(a.patch, b.patch);
  if (sign !== 0) return sign;
  if (a.preRelease && b.preRelease) return comparePreReleases(a.preRelease, b.preRelease);
  return Number(!a.preRelease) - Number(!b.preRelease);
}

function compareNumbers(a: string, b: string): number {
  return a.length - b.length || order(a, b);
}

/** Sorts numbers by their value, and words after all numbers. */
function comparePreReleases(a: readonly string[], b: readonly string[]): number {
  const rank = (part: string) => (/^\d+$/.test(part) ? part.length : Number.MAX_SAFE_INTEGER);
  for (const [at, part] of a.entries()) {
    const other = b[at];
    const sign = other === undefined ? 1 : rank(part) - rank(other) || order(part, other);
    if (sign !== 0) return sign;
  }
  return a.length - b.length;
}
