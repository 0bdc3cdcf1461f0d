// The days of a filter, as the times that the API takes.

/** The first moment of a day in the zone of the browser, `days` later. */
function start(day: string, days: number): string | undefined {
  const time = new Date(`${day}T00:00`);
  // `Date` takes February 30 for a day in March.
  if (!/^\d{4}-\d\d-\d\d$/.test(day) || time.getDate() !== Number(day.slice(8))) return undefined;
  time.setHours(24 * days, 0, 0, 0);
  // The API has no times outside these years, and a year passes through 0002 while it is typed.
  return new Date(Math.min(Math.max(time.getTime(), 0), Date.UTC(9999, 0))).toISOString();
}

const notADate = (day: string): string => `${day} is not a date. Choose the day again.`;

/** Both days belong to the period. An empty one leaves its end open. */
export function period(first: string, last: string): { from?: string; until?: string; fault?: string } {
  const from = start(first, 0);
  const until = start(last, 1);

  if (first && !from) return { fault: notADate(first) };
  if (last && !until) return { fault: notADate(last) };
  if (first && last && last < first) return { fault: 'The last day is before the first day.' };
  return { from, until };
}
