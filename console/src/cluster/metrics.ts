// The metrics of one node, read from the text format of Prometheus.

export interface Sample {
  name: string;
  labels: Record<string, string>;
  value: number;
}

export function parseMetrics(text: string): Sample[] {
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)].map(([, name = '', labels = '', value]) => ({
    name,
    labels: Object.fromEntries(
      [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, label, content]) => [label, content]),
    ),
    value: Number(value),
  }));
}

/** The sum of a metric over all labels; nothing if the node lacks it. */
export function total(samples: Sample[], name: string): number | undefined {
  const own = samples.filter((sample) => sample.name === name);
  return own.length > 0 ? own.reduce((sum, { value }) => sum + value, 0) : undefined;
}

/** The counters of API requests at one time. */
export interface Traffic {
  /** In seconds. */
  time: number;
  /** The number of requests up to each duration in seconds, ascending. The last one is infinite. */
  buckets: [number, number][];
}

export function trafficOf(samples: Sample[], time: number): Traffic {
  const counts = new Map<number, number>();
  for (const { name, labels, value } of samples) {
    if (name !== 'guardian_http_request_duration_seconds_bucket' || !labels.route?.startsWith('/api/')) continue;
    const limit = labels.le === '+Inf' ? Infinity : Number(labels.le);
    counts.set(limit, (counts.get(limit) ?? 0) + value);
  }
  return { time, buckets: [...counts].sort(([a], [b]) => a - b) };
}

export interface Point {
  time: number;
  perSecond: number;
  /** In milliseconds; `null` without requests. */
  median: number | null;
  p99: number | null;
}

/** What happened between two readings of one process. Quantiles are interpolated within their bucket. */
export function between(earlier: Traffic, later: Traffic): Point {
  const counts = later.buckets.map(([, count], at) => count - (earlier.buckets[at]?.[1] ?? 0));
  const all = counts.at(-1) ?? 0;
  const quantile = (share: number): number | null => {
    if (all <= 0) return null;
    const at = counts.findIndex((count) => count >= share * all);
    const low = later.buckets[at - 1]?.[0] ?? 0;
    const high = later.buckets[at]?.[0] ?? 0;
    const below = counts[at - 1] ?? 0;
    return (
      1000 * (high === Infinity ? low : low + ((high - low) * (share * all - below)) / ((counts[at] ?? all) - below))
    );
  };
  return { time: later.time, perSecond: all / (later.time - earlier.time), median: quantile(0.5), p99: quantile(0.99) };
}
