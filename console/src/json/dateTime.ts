// Times of RFC 3339 as text. `Date` would drop their offset, and all digits beyond milliseconds.

const COMPLETE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;
const TYPED = /^(\d{4}-\d\d-\d\d)(?:(?:T| +)(\d\d?:\d\d)(:\d\d(?:\.\d+)?)? *(?:(Z|UTC)|([+-]\d\d)(?::?(\d\d))?)?)?$/i;

export interface DateTime {
  /** The day and the minute as a picker has them, such as `2027-03-01T10:00`. */
  minute: string;
  /** With their colon and their fraction. */
  seconds: string;
  /** `Z`, or such as `+05:30`. Missing if the text has none. */
  offset?: string;
}

/** Reads a time that may lack its offset, its seconds or its time of day. */
export function readDateTime(typed: string): DateTime | undefined {
  const [, day, time = '00:00', seconds = ':00', utc, hours, minutes = '00'] = TYPED.exec(typed.trim()) ?? [];
  if (!day) return undefined;
  return { minute: `${day}T${time.padStart(5, '0')}`, seconds, offset: utc ? 'Z' : hours && `${hours}:${minutes}` };
}

/** Adds what a typed time lacks. Any other text stays as it is, for the server to judge. */
export function completed(typed: string, offset: string): string {
  const time = COMPLETE.test(typed) ? undefined : readDateTime(typed);
  return time ? time.minute + time.seconds + (time.offset ?? offset) : typed;
}

/** The time after a picker has chosen a minute. The seconds stay if only the day changes, and else become zeros. */
export function picked(typed: string, minute: string, offset: string): string {
  const old = readDateTime(typed) ?? { minute, seconds: ':00' };
  const seconds = old.minute.slice(-5) === minute.slice(-5) ? old.seconds : old.seconds.replace(/\d/g, '0');
  return minute + seconds + (old.offset ?? offset);
}

/** Whether the calendar has this minute. `Date` alone would take 30 February for a day in March. */
export function exists(minute: string): boolean {
  return new Date(`${minute}Z`).toJSON()?.startsWith(minute) ?? false;
}

export const zoneName = (offset: string): string => (offset === 'Z' ? 'UTC' : `UTC${offset}`);
