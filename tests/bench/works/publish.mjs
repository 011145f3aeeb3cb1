// Publishes that are answered when they are stored, as fast as it goes.

import { noWorse } from "../goals.mjs";
import { runLimit, runLoad } from "../machine.mjs";
import { bareAppend, jetstream, nchan, ntfy, ntfyBatched, protocolOf, redisAlways, streamld, withSlowSync } from "../servers.mjs";
import { about, inFolder, occasional, on, percentiles, stagingWarmup } from "./contender.mjs";

export const entries = (report, wait) => [
  { figure: report.events_per_second, cpu: report.server_us_per_event, ...percentiles(report, wait), report },
];

export const publishing =
  (shape) =>
  async (started, { seconds }) =>
    entries(await runLoad("publish", { ...about(started), stream: "bench", seconds, ...shape }), "latency");

// A file that grows makes each flush dearer. SQLite's log stops growing during this warm-up; those of the peers never do.
const ours = (gateways, shape) =>
  gateways.map((gateway) => on(streamld(gateway), publishing({ ...(shape.streams ? stagingWarmup : { warmup: 2 }), ...shape })));
const peer = (server, shape) => on(server, publishing({ protocol: protocolOf(server, "websocket"), warmup: 0.4, ...shape }));

const sqliteCommit = (rows) =>
  inFolder(`SQLite, ${rows} a commit`, async (dir, { seconds }) => entries(await runLimit("sqlite-commit", { dir, rows, seconds }), "commit"));

function publish(name, shape, targets) {
  const { connections, streams } = shape;
  const others = streams ? [] : [sqliteCommit(connections), peer(jetstream, shape), peer(nchan, shape)];
  if (connections <= 64) others.push(peer(ntfy, shape), peer(ntfyBatched, shape));
  return {
    name,
    title: `durable publish, ${connections} connection${connections > 1 ? "s" : ""}${streams ? ` over ${streams} streams` : ""}`,
    unit: "events/s",
    limit: bareAppend.name,
    ...targets,
    contenders: (gateways) => [...ours(gateways, shape), peer(bareAppend, shape), peer(redisAlways, shape), ...others.map(occasional)],
  };
}

const batch = {
  name: "publish-batch",
  title: "batch publish, NDJSON of 1,000 a request, one connection",
  unit: "events/s",
  limit: sqliteCommit(512).label,
  contenders: (gateways) => [...ours(gateways, { connections: 1, batch: 1000, warmup: 0.5 }), sqliteCommit(512)],
};

const scattered = publishing({ connections: 64, streams: 1000, keys: 100, ...stagingWarmup });
const withDiskBytes = (entry) => ({ ...entry, note: `${Math.round(entry.report.bytes_per_event)} bytes written per event` });

const keyed = {
  name: "publish-keyed",
  title: "durable publish with keys and idempotency keys, 64 connections over 1000 streams",
  unit: "events/s",
  goals: [noWorse],
  contenders: (gateways) => gateways.map((gateway) => on(streamld(gateway), async (...run) => (await scattered(...run)).map(withDiskBytes))),
};

/** After the warm-up, the rule deletes as many events as are published. */
export const underRule = { retention: "*?age=2s", run: publishing({ connections: 64, streams: 1000, warmup: 4 }) };

const withRetention = {
  name: "publish-retention",
  title: "durable publish beside a retention rule, 64 connections over 1000 streams",
  unit: "events/s",
  goals: [noWorse],
  contenders: (gateways) => gateways.map((gateway) => on(streamld({ ...gateway, retention: underRule.retention }), underRule.run)),
};

/** Both programs get the same warm-up, and the table shows the ratio to Redis. */
const besideRedis = (name, conditions, shape, adapt = (server) => server) => ({
  name,
  title: `durable publish, 64 connections over ${conditions}`,
  unit: "events/s",
  limit: redisAlways.name,
  goals: [noWorse],
  contenders: (gateways) =>
    [...gateways.map(streamld), redisAlways].map((server) => peer(adapt(server), { connections: 64, ...stagingWarmup, ...shape })),
});

const relativeToRedis = (atLeast) => ({ headline: { atLeast, of: redisAlways.name }, goals: [noWorse] });

export const publishWorks = [
  publish("publish-64", { connections: 64 }, relativeToRedis(1)),
  publish("publish-streams-64", { connections: 64, streams: 64 }, relativeToRedis(0.7)),
  publish("publish-streams-1000", { connections: 64, streams: 1000 }, relativeToRedis(0.7)),
  // The staging table grows to 500,000 rows, and its merges come in waves.
  besideRedis("publish-streams-100000", "100,000 streams", { streams: 100_000, "warmup-events": 800_000, seconds: 15 }),
  besideRedis("publish-slow-sync", "1000 streams, 2 ms more per sync", { streams: 1000 }, withSlowSync),
  publish("publish-1", { connections: 1 }, relativeToRedis(1)),
  publish("publish-1000", { connections: 1000, streams: 100 }, { goals: [{ atLeast: 0.7, of: bareAppend.name }] }),
  keyed,
  withRetention,
  batch,
];
