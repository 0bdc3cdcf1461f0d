// Values as text for users.

const UNITS: [Intl.RelativeTimeFormatUnit, number][] = [
  ['year', 365 * 86_400],
  ['month', 30 * 86_400],
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
];

/** The distance of a time from now, such as "5 minutes ago". */
export function relative(ms: number): string {
  const seconds = (ms - Date.now()) / 1000;
  const unit = UNITS.find(([, length]) => Math.abs(seconds) >= length);
  if (!unit) return seconds > 5 ? 'in a moment' : 'just now';
  return new Intl.RelativeTimeFormat('en').format(Math.trunc(seconds / unit[1]), unit[0]);
}

/** A time in the zone of the browser, which it names. */
export function absolute(time: string): string {
  const parts = { year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit' } as const;
  return new Date(time).toLocaleString(undefined, { ...parts, timeZoneName: 'short' });
}

/** A sentence of the server, with each of its times in the zone of the browser. */
export function withLocalTimes(text: string): string {
  return text.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, absolute);
}

/** A short form of a time: the hour if it is today, and else the day. */
export function timeOrDay(time: string): string {
  const date = new Date(time);
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString(undefined, isToday ? { timeStyle: 'short' } : { month: 'short', day: 'numeric' });
}

/** A time as the local time that an input shows; empty if it is no time. */
export function localTime(time: string): string {
  const date = new Date(time);
  return isNaN(date.getTime())
    ? ''
    : new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** The local time of an input as a time of the API; nothing if it is no time. */
export function utcTime(local: string): string | undefined {
  const date = new Date(local);
  return isNaN(date.getTime()) ? undefined : date.toISOString();
}

export function counted(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

/** A rate from 0 to 1, such as "0.52%". */
export function percentage(rate: number): string {
  return rate.toLocaleString('en', { style: 'percent', maximumSignificantDigits: 2 });
}

const PROTOCOLS = new Map([
  ['spring', 'Spring Cloud Config'],
  ['consul', 'Consul KV'],
  ['ofrep', 'OpenFeature'],
  ['eso', 'External Secrets'],
]);

export const protocolName = (protocol: string): string => PROTOCOLS.get(protocol) ?? protocol;

export function bytes(count: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(count, 1)) / 10));
  return `${Number((count / 1024 ** power).toFixed(1))} ${['bytes', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export function valueName(pointer: string): string {
  return pointer || 'the document';
}

export function sentence(text: string): string {
  // A first word such as `http.public_url` or `password:` is a name, and keeps its case.
  return text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/[^.?…]$/, '$&.');
}

interface Authored {
  created_by: string;
  created_by_email?: string;
  created_by_name?: string;
}

/** The e-mail address of an author, or else the name, or else a short form of the id. */
export function author({ created_by, created_by_email, created_by_name }: Authored): string {
  return (
    created_by_email ??
    created_by_name ??
    created_by.replace(/^api-key:/, 'API key ').replace(/^user:.*(.{8})$/, 'user …$1')
  );
}

/** An actor, with the `names` of the body that mentions it. */
export function actorName(actor: string, names: Record<string, string>): string {
  return author({ created_by: actor, created_by_name: names[actor] });
}

/** The items of a list that a user typed, separated by commas or spaces; nothing if there are none. */
export function listed(text: string): string[] | undefined {
  const items = text.split(/[\s,]+/).filter(Boolean);
  return items.length > 0 ? items : undefined;
}

/** Whether the name of an environment says that it is production. */
export function isProduction(environment: string): boolean {
  return /(^|-)(prod|production|prd|live)(-|$)/.test(environment) && !/(^|-)(pre|non)-/.test(environment);
}

/** A command line. Each word stays one word, whatever it contains. */
export function shell(words: string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)).join(' ');
}
