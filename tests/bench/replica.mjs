// The cost of an idle read replica, and the time from a publish at the primary to its delivery:
//   STREAMLD_BIN=... node tests/bench/replica.mjs [STREAMS [SECONDS [POLL_INTERVAL]]]

import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { PostgresServer, withSql } from "../support/postgres.mjs";
import { openSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";

const [streams = 10_000, seconds = 10] = process.argv.slice(2, 4).map(Number);
const pollInterval = process.argv[4] ?? "50ms";
const cleanups = [];
const owner = { after: (cleanup) => cleanups.unshift(cleanup) };

/** Prints the CPU use of the gateway and of its server processes during `work`. */
async function measureCpu(label, gateway, server, work) {
  const backends = await withSql(server.url(), (session) => session.run("SELECT pid FROM pg_stat_activity WHERE application_name = 'streamld'"));
  const read = async () => [
    await gateway.cpuSeconds(),
    backends.reduce((sum, { pid }) => sum + parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1e9, 0),
  ];
  const before = await read();
  const began = performance.now();
  await work();
  const shares = (await read()).map((used, i) => ((1e5 * (used - before[i])) / (performance.now() - began)).toFixed(1));
  console.log(`${label}: gateway ${shares[0]} % of a core, standby ${shares[1]} %`);
}

async function measureLatency(label, writer, gateway, path) {
  const reader = await openSse(gateway, path);
  const times = [];
  reader.parser.onEvent = ({ event, data }) => {
    const payload = !event && data && JSON.parse(data).event.payload;
    if (payload?.label === label) times.push(performance.now() - payload.sentAt);
  };
  const count = seconds * 20;
  for (let i = 0; i < count; i += 1) {
    await publish(writer, "timed", { label, sentAt: performance.now() });
    await pause(Math.random() * 100);
  }
  await until(() => times.length === count, "all events");
  reader.close();
  times.sort((a, b) => a - b);
  const percentile = (share) => times[Math.floor(count * share)].toFixed(1);
  console.log(`${label}: p50 ${percentile(0.5)} ms, p99 ${percentile(0.99)} ms (${count} events)`);
}

try {
  const primary = await PostgresServer.create(owner);
  const writer = await startGateway(owner, { store: primary.url(), args: ["--shards", "1"] });
  await withSql(primary.url(), (session) =>
    session.run("SELECT count(streamld.publish('idle.' || n, '1')) FROM generate_series(1, $1) AS n", [streams]),
  );
  await call(writer, "GET", "/events?prefix=timed"); // Assigns the pattern positions.
  const standby = await primary.streamingStandby(owner);
  const replica = await startGateway(owner, { store: standby.url(), args: ["--shards", "1", "--read-only", "--poll-interval", pollInterval] });
  await pause(2000);

  await measureCpu(`idle with ${streams} streams`, replica, standby, () => pause(seconds * 1000));
  await measureLatency("stream on the primary", writer, writer, "/events?stream=timed");
  await measureCpu("20 events per second", replica, standby, () => measureLatency("stream on the replica", writer, replica, "/events?stream=timed"));
  await measureLatency("pattern on the replica", writer, replica, "/events?match=timed*");
} finally {
  for (const cleanup of cleanups) await cleanup();
}
