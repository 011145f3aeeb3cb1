// What crash_points.cpp has recorded, and the points at which it can kill.

/** The calls in a trace's bytes: {call, target, offset, bytes}. One that a kill has cut short is left out: it never returned. */
export function parseTrace(trace) {
  const calls = [];
  for (let from = 0; ;) {
    const lineEnd = trace.indexOf("\n", from);
    if (lineEnd < 0) return calls;
    const [call, target, offset, size] = trace.toString("latin1", from, lineEnd).split(" ");
    from = lineEnd + 1 + Number(size);
    if (from > trace.length) return calls;
    calls.push({ call, target, offset: Number(offset), bytes: trace.subarray(lineEnd + 1, from) });
  }
}

/** A kind is a call and its target, such as "write log". */
export const momentsOf = (kind) => (/^(write|send) /.test(kind) ? ["before", "within", "after"] : ["before", "after"]);

/** All points of these calls, a list for each kind. Each kind is counted by itself, so that other threads hardly shift its numbers. */
export function pointsOf(calls) {
  const counts = new Map();
  for (const { call, target } of calls) counts.set(`${call} ${target}`, (counts.get(`${call} ${target}`) ?? 0) + 1);
  const pointsAt = (kind, nth) => momentsOf(kind).map((moment) => `${moment} ${kind} ${nth}`);
  return [...counts].map(([kind, count]) => Array.from({ length: count }, (_, i) => pointsAt(kind, i + 1)).flat());
}
