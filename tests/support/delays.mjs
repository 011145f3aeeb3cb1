// How long something took, time and again.

/** The median, the 99th hundredth and the longest, in milliseconds; `shown` is a line of them. */
export function spread(delays) {
  const sorted = [...delays].sort((a, b) => a - b);
  const p50 = sorted[sorted.length >> 1];
  const p99 = sorted[Math.floor(sorted.length * 0.99)];
  const longest = sorted.at(-1);
  const shown = `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, longest ${longest.toFixed(1)} ms`;
  return { p50, p99, longest, shown };
}
