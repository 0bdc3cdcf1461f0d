// The last use of a key in words, and the choices of the filter for it.
import type { Schemas } from '../api/request';

export type LastUse = Schemas['LastUse'];

export interface UseFilter {
  /** Its value in the URL. */
  value: string;
  text: string;
  state: string;
  unusedDays?: number;
}

export const USE_FILTERS: UseFilter[] = [
  { value: 'used', text: 'In use', state: 'used' },
  { value: 'unused', text: 'Unused', state: 'unused', unusedDays: 0 },
  { value: 'unused-30d', text: 'Unused for 30 days', state: 'unused', unusedDays: 30 },
  { value: 'unused-90d', text: 'Unused for 90 days', state: 'unused', unusedDays: 90 },
  { value: 'unknown', text: 'Unknown', state: 'unknown' },
];

const DAY_MS = 86_400_000;

const REASONS = new Map<string | undefined, [brief: string, reason: string]>([
  [
    'bulk',
    ['read in bulk', 'A program fetches it only in bulk, or follows it without reporting its reads, and may use it.'],
  ],
  ['new_record', ['too early to tell', 'Uses have been recorded for less than 7 days.']],
  ['segment', ['a segment', 'Segments are copied into flags, so no program reads them.']],
  ['no_access', ['no access', 'You may not read an environment that inherits it.']],
  ['no_database', ['no database', 'The database that stores the days of use is not available.']],
]);

/** Days are dates in UTC, so the browser's time zone must not shift them. */
function dayText(day: string, now: number): string {
  const time = Date.parse(day);
  const age = Math.floor(now / DAY_MS) - time / DAY_MS;
  return (
    ['today', 'yesterday'][age] ?? new Date(time).toLocaleDateString('en', { dateStyle: 'medium', timeZone: 'UTC' })
  );
}

/** `text` fits a row of a list. A state of a later release counts as unknown. */
export function describeUse(use: LastUse, now: number): { text: string; detail: string } {
  const { state, last_used_on, unused_since, unknown_reason } = use;
  const last = last_used_on ? `The last known use was on ${last_used_on} (UTC).` : 'No use is recorded.';
  if (state === 'used') return { text: last_used_on ? `Used ${dayText(last_used_on, now)}` : 'In use', detail: last };
  if (state === 'unused')
    return { text: unused_since ? `Unused since ${dayText(unused_since, now)}` : 'Unused', detail: last };
  const [brief, reason] = REASONS.get(unknown_reason) ?? [];
  return {
    text: brief ? `Unknown: ${brief}` : 'Unknown',
    detail: [reason ?? 'The server cannot tell whether it is in use.', last_used_on && last].filter(Boolean).join(' '),
  };
}

/** Each reason for which one of these uses is unknown. */
export function unknownReasons(uses: LastUse[]): [brief: string, reason: string][] {
  return [...REASONS].flatMap(([code, words]) => (uses.some((use) => use.unknown_reason === code) ? [words] : []));
}
