// Reads the text of /metrics. A sample is known by its name and labels, as they stand there, without `streamld_`.

export type Metrics = ReadonlyMap<string, number>;

export function parseMetrics(text: string): Metrics {
  const samples = new Map<string, number>();
  for (const line of text.split("\n")) {
    const end = line.lastIndexOf(" ");
    if (end > 0 && !line.startsWith("#"))
      samples.set(line.slice(0, end).replace(/^streamld_/, ""), Number(line.slice(end + 1)));
  }
  return samples;
}

/** The sum over all labels. */
export function total(metrics: Metrics, name: string): number {
  let sum = 0;
  for (const [sample, value] of metrics)
    if (sample === name || sample.startsWith(`${name}{`)) sum += value;
  return sum;
}

/** The size of the store, including SQLite's write-ahead log. */
export const storeBytes = (metrics: Metrics): number =>
  total(metrics, "store_bytes") + total(metrics, "store_log_bytes");

/**
 * The time in seconds that this share of what was measured between two readings stayed under, taking each
 * bucket as evenly filled. Undefined where nothing was measured.
 */
export function quantile(
  before: Metrics,
  now: Metrics,
  histogram: string,
  share: number,
): number | undefined {
  const prefix = `${histogram}_bucket{le="`;
  const all = growth(before, now, `${histogram}_count`);
  if (all <= 0) return undefined;
  let lower = { bound: 0, count: 0 };
  for (const sample of now.keys()) {
    if (!sample.startsWith(prefix)) continue;
    const bound = Number(sample.slice(prefix.length, -2).replace("+Inf", "Infinity"));
    const count = growth(before, now, sample);
    if (count >= share * all) {
      if (bound === Number.POSITIVE_INFINITY) return lower.bound;
      const part = (share * all - lower.count) / (count - lower.count || 1);
      return lower.bound + (bound - lower.bound) * part;
    }
    lower = { bound, count };
  }
  return undefined;
}

const growth = (before: Metrics, now: Metrics, sample: string): number =>
  (now.get(sample) ?? 0) - (before.get(sample) ?? 0);
