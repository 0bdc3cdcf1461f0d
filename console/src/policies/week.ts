// Times of the week, such as "fri 16:00".

const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
export const WEEK_HOURS = 7 * 24;
export const WEEK_TIME = `(${DAYS.join('|')}) ([01]\\d|2[0-3]):([0-5]\\d)`;

function minuteOf(time: string): number | undefined {
  const [, day, hour, minute] = new RegExp(`^${WEEK_TIME}$`).exec(time) ?? [];
  return day ? (DAYS.indexOf(day) * 24 + Number(hour)) * 60 + Number(minute) : undefined;
}

/** The hours from a time until the other one next comes; nothing unless both are times. */
export function hoursBetween(from: string, until: string): number | undefined {
  const [start, end] = [from, until].map(minuteOf);
  if (start === undefined || end === undefined) return undefined;
  return (end - start) / 60 + (end < start ? WEEK_HOURS : 0);
}
