// Formats the measurements of a run as a table. README.md explains the columns.

const seconds = (from, to) => (to - from) / 1000;

/** Each is [heading, decimal places, value for a failover]. */
const columns = [
  ["publishes/s", 0, (one) => one.rate],
  ["pause", 2, (one) => seconds(one.killedAt, Math.max(...one.resumedAt))],
  ["Patroni", 2, (one) => seconds(one.killedAt, one.promotedAt)],
  ["SQL", 2, (one) => seconds(one.promotedAt, one.writableAt)],
  ["first gateway", 2, (one) => seconds(one.promotedAt, Math.min(...one.resumedAt))],
  ["all gateways", 2, (one) => seconds(one.promotedAt, Math.max(...one.resumedAt))],
  ["subscribers", 2, (one) => seconds(one.promotedAt, one.deliveredAt)],
  ["lost events", 0, (one) => one.lostEvents],
  ["lost deliveries", 0, (one) => one.lostDeliveries],
  ["gaps", 0, (one) => one.gaps],
];

function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

export function formatReport({ failovers, acknowledgements, subscribers }, outcomes) {
  const results = failovers.map((failover, index) => ({ ...failover, ...outcomes[index] }));
  const label = (one, index) => `${index + 1} ${one.killsPatroni ? "node" : "Postgres"}${one.holdsReplication ? ", held" : ""}`;
  const rows = [
    ["kill", ...columns.map(([heading]) => heading)],
    ...results.map((one, index) => [label(one, index), ...columns.map(([, places, value]) => value(one).toFixed(places))]),
    ["median", ...columns.map(([, places, value]) => median(results.map(value)).toFixed(places))],
  ];
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  const lines = rows.map((row) => row.map((cell, column) => (column === 0 ? cell.padEnd(widths[0]) : cell.padStart(widths[column]))).join("  "));

  // The publishes of a pause's first second are acknowledged later, so that second counts as running time.
  const paused = results.reduce((sum, one) => sum + Math.max(0, seconds(one.killedAt, Math.min(...one.resumedAt)) - 1), 0);
  const rate = acknowledgements.length / (seconds(acknowledgements[0].at, acknowledgements.at(-1).at) - paused);
  const received = subscribers.flatMap(({ segments }) => segments.flatMap(({ events }) => [...events.values()]));
  const deliveries = received.reduce((sum, events) => sum + events.length, 0);
  const totals = `${acknowledgements.length} publishes (${rate.toFixed(0)} per second outside the pauses), ${deliveries} deliveries`;
  return ["", ...lines, "", totals].join("\n");
}
