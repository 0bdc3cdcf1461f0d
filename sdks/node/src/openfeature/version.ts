/** The operator `sem_ver`: Semantic Versioning 2.0.0, with an optional `v`, and with `1` and `1.2` as short forms. */

import { order, text } from './coercion.js';

const VERSION = /^v?(\d+)(?:\.(\d+)(?:\.(\d+)(?:-([\da-z-]+(?:\.[\da-z-]+)*))?(?:\+[\da-z-]+(?:\.[\da-z-]+)*)?)?)?$/i;

export function compareVersions([left, comparison, right]: unknown[]): boolean | null {
  const a = parse(left);
  const b = parse(right);
  if (!a || !b || typeof comparison !== 'string') return null;
  const sign =
    compareParts(a.numbers, b.numbers) ||
    (a.preRelease && b.preRelease
      ? compareParts(a.preRelease, b.preRelease)
      : Number(!a.preRelease) - Number(!b.preRelease));
  const sameMajor = a.numbers[0] === b.numbers[0];
  const results: Record<string, boolean> = {
    '=': sign === 0,
    '!=': sign !== 0,
    '<': sign < 0,
    '<=': sign <= 0,
    '>': sign > 0,
    '>=': sign >= 0,
    '^': sameMajor,
    '~': sameMajor && a.numbers[1] === b.numbers[1],
  };
  return Object.hasOwn(results, comparison) ? results[comparison] === true : null;
}

function parse(value: unknown): { numbers: string[]; preRelease?: string[] } | undefined {
  const isPlainNumber = typeof value === 'number' && value < 1e6;
  if (typeof value !== 'string' && !isPlainNumber) return undefined;
  const [, major, minor = '0', patch = '0', suffix] = VERSION.exec(text(value)) ?? [];
  if (major === undefined) return undefined;
  const numbers = [major, minor, patch];
  const preRelease = suffix?.split('.');
  return numbers.concat(preRelease ?? []).some((part) => /^0\d+$/.test(part)) ? undefined : { numbers, preRelease };
}

/** Sorts numbers of any length by their value, and words after all numbers. */
function compareParts(a: string[], b: string[]): number {
  const rank = (part: string) => (/^\d+$/.test(part) ? part.length : Number.MAX_SAFE_INTEGER);
  for (const [at, part] of a.entries()) {
    const other = b[at];
    const sign = other === undefined ? 1 : rank(part) - rank(other) || order(part, other);
    if (sign !== 0) return sign;
  }
  return a.length - b.length;
}
