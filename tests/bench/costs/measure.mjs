// Counts what an operation costs a gateway that has just started on a store with data.

import { readFile, writeFile } from "node:fs/promises";
import { limit, mebibyte, underLimit } from "../../support/container.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { call } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { PostgresServer } from "../../support/postgres.mjs";
import { openRelay } from "../../support/postgres_relay.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";
import { addEvents, operations, writes } from "./operations.mjs";

const withoutBackgroundWork = ["--poll-interval", "1m", "--apply-retention", "off", "--capture-repair", "off"];

/** Each operation without a memory limit, and with one that leaves ample room. */
export const rows = Object.entries(operations).flatMap(([name, operation]) => [
  { name, ...operation, isWrite: name in writes },
  { name: `${name}, with a limit`, ...operation, isWrite: name in writes, limit },
]);

/** Postgres is a server of its own, so that other tests cannot delay it. */
async function createStore(t, engine, program, fill) {
  const server = engine === "postgres" && (await PostgresServer.create(t, { fsync: false, settings: { autovacuum: "off" } }));
  const writer = await startGateway(t, { program, ...(server ? { store: server.url() } : { engine }) });
  await fill(writer);
  await writer.stop();
  return { program, url: writer.store, relay: server && (await openRelay(t, writer.store)) };
}

/**
 * Returns a function that measures a row. Its result is {trips, reads, KiB, MiB}, without the units that do not apply. It rejects if the
 * gateway refuses the operation. The stores last as long as `t`.
 */
export function meterFor(t, engine, program) {
  const stores = new Map();
  return async ({ fill = addEvents, ...row }) => {
    if (!stores.has(fill)) stores.set(fill, createStore(t, engine, program, fill));
    return measure(await stores.get(fill), row);
  };
}

/** SQLite reads its file with pread(), which the kernel counts apart from what a socket receives. */
async function totals(gateway, relay) {
  const reads = await metric(gateway, "streamld_store_reads_total");
  const bytes = relay ? relay.counts.bytes : Number(/^rchar: (\d+)/m.exec(await readFile(`/proc/${gateway.pid}/io`, "utf8"))[1]);
  return { trips: relay ? relay.counts.trips : 0, reads, KiB: bytes / 1024, seconds: performance.now() / 1000 };
}

/** During writes, SQLite's bytes depend on how often the watcher wakes. */
function unitsOf(row, isPostgres) {
  if (row.countsOnlyMemory) return ["MiB"];
  if (isPostgres) return ["trips", "reads", "KiB", "MiB"];
  return row.isWrite ? ["reads", "MiB"] : ["reads", "KiB", "MiB"];
}

async function measure({ program, url, relay }, row) {
  const args = ["--store", relay ? relay.url : url, "--shards", "1", "--durable-streams", "/ds", ...(row.isTimed ? [] : withoutBackgroundWork)];
  const cleanups = [];
  const owner = { after: (cleanup) => cleanups.push(cleanup) };
  // With the slow clock, a busy machine does not make a fast reader seem slow, which would end the gateway's read-ahead.
  const start = row.isWrite || row.isTimed ? startGateway : startWithClock;
  try {
    const gateway = await start(owner, { program, store: url, args, ...(row.limit && underLimit(row.limit)) });
    await call(gateway, "GET", "/streams/long/events?last=1");
    let before;
    const startCounting = async () => {
      // Otherwise, the statements that follow a start would count too.
      if (relay) await until(() => performance.now() - relay.counts.lastAt > 40, "a pause in the gateway's statements");
      before = await totals(gateway, relay);
    };
    await startCounting();
    await writeFile(`/proc/${gateway.pid}/clear_refs`, "5"); // This resets the peak.
    const memory = await gateway.rss();
    await row.run(gateway, startCounting);
    const after = await totals(gateway, relay);
    const growth = (unit) => (after[unit] - before[unit]) / (row.isTimed ? after.seconds - before.seconds : 1);
    const costs = { trips: growth("trips"), reads: growth("reads"), KiB: growth("KiB"), MiB: ((await gateway.rss("VmHWM")) - memory) / mebibyte };
    return Object.fromEntries(unitsOf(row, relay).map((unit) => [unit, Math.round(costs[unit])]));
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}
