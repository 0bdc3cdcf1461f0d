// The buckets of percentages. The command line arranges them in the same way, in `flag/split.rs`.

export type Bucket = [variant: string, percent: number];

const slotsOf = (buckets: Bucket[]): string[] =>
  buckets.flatMap(([name, percent]) => Array<string>(percent).fill(name));
const shareOf = (slots: string[], name?: string): number => slots.filter((slot) => slot === name).length;

/** The wanted shares, arranged so that users move only from a variant that shrinks to one that grows. */
export function keepingUsers(earlier: Bucket[], wanted: Bucket[]): Bucket[] {
  const before = slotsOf(earlier);
  const after = slotsOf(wanted);
  const growth = (name?: string): number => shareOf(after, name) - shareOf(before, name);
  if (before.every((from, at) => from === after[at] || (growth(from) < 0 && growth(after[at]) > 0))) return wanted;
  const gains = slotsOf(wanted.map(([name]) => [name, Math.max(0, growth(name))]));
  const buckets: Bucket[] = [];
  for (const [at, old] of before.entries()) {
    const name = shareOf(before.slice(0, at), old) < shareOf(after, old) ? old : (gains.shift() ?? old);
    const last = buckets.at(-1);
    if (last?.[0] === name) last[1] += 1;
    else buckets.push([name, 1]);
  }
  return buckets;
}
