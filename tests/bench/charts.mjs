// ./dev bench charts, in two parts:
//   stream  a week's buckets beside Prometheus, and a month's chart for a crowd behind nginx (docs/development/benchmarks.md)
//   fleet   the history of many devices, read as a pattern (README.md)

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { call, publish, publishBatch } from "../support/http.mjs";
import { psqlOk } from "../support/postgres.mjs";
import { run } from "../support/process.mjs";
import { shippedNginx, startServer } from "../support/proxies.mjs";
import { publishMany } from "../support/publish_many.mjs";
import { generator } from "../support/random.mjs";
import { withSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { withPostgres } from "./postgres.mjs";
import { spread } from "./rounds.mjs";

const daySeconds = 86_400;
const endSeconds = Math.floor(Date.now() / 3_600_000) * 3600 - 4 * 3600; // Prometheus keeps newer samples in memory.
const screenWidths = [340, 375, 412, 760, 1200, 1400, 1880];
const iso = (seconds) => new Date(seconds * 1000).toISOString();

/** One sample per second, in batches. */
function* batchesOf(days) {
  const { between } = generator();
  for (let t = endSeconds - days * daySeconds; t < endSeconds; t += 4800)
    yield Array.from({ length: 4800 }, (_, i) => ({ t: t + i, host: "web-1", load: between(0, 9999) / 100 }));
}

async function withCleanup(use) {
  const cleanups = [];
  try {
    return await use({ after: (cleanup) => cleanups.unshift(cleanup) });
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

async function milliseconds(work) {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

async function restart(gateway) {
  await gateway.stop();
  await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
}

/** The URL of a resource of a stream or pattern, to which parameters can be appended. */
function urlOf(server, source, resource) {
  if (!source.includes("*")) return `${server.base}/streams/${source}/${resource}?`;
  return `${server.base}/events${resource === "events" ? "" : `/${resource}`}?match=${source}&`;
}

const sampleCount = ({ series: [{ buckets }] }) => buckets.reduce((sum, { count }) => sum + count, 0);

/** Requests buckets as the chart element does, and checks that they have every sample. */
async function loadChart(server, source, sinceSeconds, resolution, samples = endSeconds - sinceSeconds) {
  const query = `field=/load&time=/t&since=${iso(sinceSeconds)}&until=${iso(endSeconds)}&${resolution}&limit=50`;
  const response = await fetch(urlOf(server, source, "buckets") + query);
  assert.equal(response.status, 200);
  assert.equal(sampleCount(await response.json()), samples);
}

async function download(gateway, source) {
  const { code } = await run("curl", ["-fsSo", "/dev/null", "-H", "Accept: application/x-ndjson", urlOf(gateway, source, "events")]);
  assert.equal(code, 0);
}

/** Loads lines of OpenMetrics. Returns a function that reads the minimum, maximum and mean of each bucket. */
async function startPrometheus(owner, lines) {
  const prometheus = await startServer(owner, {}, async (server) => {
    const samples = server.write("samples", `${lines.join("")}# EOF\n`);
    const storage = `${server.folder}/tsdb`;
    const created = await run("promtool", ["tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=500h", samples, storage]);
    assert.equal(created.code, 0, created.stderr);
    const address = `--web.listen-address=127.0.0.1:${server.port}`;
    return server.run("prometheus", `--config.file=${server.write("prometheus.yml", "")}`, `--storage.tsdb.path=${storage}`, address);
  });
  await until(async () => (await call(prometheus, "GET", "/-/ready")).status === 200, "a ready Prometheus");
  return async (sinceSeconds, step, { combinesSeries = false } = {}) => {
    const range = `start=${Math.ceil(sinceSeconds / step) * step}&end=${endSeconds}&step=${step}`;
    for (const statistic of ["min", "max", "avg"]) {
      const perSeries = `${statistic}_over_time(load[${step}s])`;
      const query = combinesSeries ? `${statistic}(${perSeries})` : perSeries;
      const { json } = await call(prometheus, "GET", `/api/v1/query_range?query=${query}&${range}`);
      assert.ok(json.data.result[0].values.length >= Math.floor((endSeconds - sinceSeconds) / step));
    }
  };
}

async function compareWithPrometheus(gateway, askPrometheus, days) {
  const since = endSeconds - days * daySeconds;
  await restart(gateway);
  const first = await milliseconds(() => loadChart(gateway, "week", since, "steps=1000"));
  await publish(gateway, "week", { t: endSeconds, load: 1 });
  const again = await milliseconds(() => loadChart(gateway, "week", since + 77, "steps=1000"));
  const prometheus = await milliseconds(() => askPrometheus(since, 1800));
  return {
    "First read of a week, ms": first,
    "A later read, ms": again,
    "Prometheus, ms": prometheus,
    "First read / Prometheus": first / prometheus,
    "Later read / Prometheus": again / prometheus,
    "The week as NDJSON, ms": await milliseconds(() => download(gateway, "week")),
  };
}

/** Returns the times from publish to delivery on another stream, until `work` has finished. */
const deliveryTimesDuring = (gateway, work) =>
  withSse(gateway, "/streams/live/events", { keepText: false }, async (live) => {
    const times = [];
    const finished = work().then(() => true);
    do times.push(await milliseconds(() => Promise.all([publish(gateway, "live", 1), live.message()])));
    while (!(await Promise.race([finished, pause(20)])));
    return times;
  });

const percentile = (values, share) => values.toSorted((a, b) => a - b)[Math.ceil(values.length * share) - 1];

async function serveCrowd(gateway, proxy, serverSeconds, { days, viewers, seconds }) {
  const cpuSeconds = async () => (await gateway.cpuSeconds()) + serverSeconds();
  const since = endSeconds - days * daySeconds;
  async function cpuSecondsOf(work) {
    await restart(gateway);
    const before = await cpuSeconds();
    await work();
    return (await cpuSeconds()) - before;
  }
  const firstScan = await cpuSecondsOf(() => loadChart(proxy, "month", since, "steps=1200"));
  const waits = [];
  async function view(viewer) {
    const arrival = (viewer * seconds) / viewers;
    await pause(arrival * 1000);
    const steps = screenWidths[viewer % screenWidths.length];
    const load = async () => {
      assert.equal((await call(proxy, "GET", "/streams/month/events?last=100&limit=100", { fresh: true })).status, 200);
      await loadChart(proxy, "month", since + Math.floor(arrival), `steps=${steps}`);
    };
    waits.push(await milliseconds(load));
  }
  let deliveries;
  const crowd = await cpuSecondsOf(async () => {
    deliveries = await deliveryTimesDuring(gateway, () => Promise.all(Array.from({ length: viewers }, (_, viewer) => view(viewer))));
  });
  return {
    "First scan of a month, processor seconds": firstScan,
    [`${viewers} viewers / first scan, in processor time`]: crowd / firstScan,
    "A viewer's median wait, ms": percentile(waits, 0.5),
    "The longest wait, ms": Math.max(...waits),
    "Delivery on another stream, 99th percentile, ms": percentile(deliveries, 0.99),
  };
}

async function measureEngine(store, serverSeconds, askPrometheus, { rounds, weekDays, crowd }) {
  return withCleanup(async (owner) => {
    const gateway = await new Gateway({ store }).start();
    owner.after(() => gateway.discard());
    for (const batch of batchesOf(weekDays)) await publishBatch(gateway, "week", batch);
    for (const batch of batchesOf(crowd.days)) await publishBatch(gateway, "month", batch);
    const proxy = await shippedNginx(owner, [gateway]);
    const results = [];
    for (let round = 0; round < rounds; round += 1) {
      const week = await compareWithPrometheus(gateway, askPrometheus, weekDays);
      results.push({ ...week, ...(await serveCrowd(gateway, proxy, serverSeconds, crowd)) });
    }
    return results;
  });
}

function cellOf(results, name) {
  const { median, min, max } = spread(results.map((round) => round[name]));
  const [middle, low, high] = [median, min, max].map((value) => Number(value.toPrecision(2)).toLocaleString("en-US"));
  return `${middle} (${low}–${high})`;
}

function tableOf(title, sqlite, postgres) {
  const rows = Object.keys(sqlite[0]).map((name) => `| ${name} | ${cellOf(sqlite, name)} | ${cellOf(postgres, name)} |`);
  return [`| ${title} | SQLite | Postgres |`, "|---|--:|--:|", ...rows].join("\n");
}

function measureStream(rounds, isQuick) {
  const crowd = isQuick ? { days: 1, viewers: 50, seconds: 2 } : { days: 30, viewers: 1000, seconds: 60 };
  const plan = { rounds, weekDays: isQuick ? 1 : 7, crowd };
  return withCleanup(async (owner) => {
    const lines = [...batchesOf(plan.weekDays)].flat().map(({ t, load }) => `load ${load} ${t}\n`);
    const askPrometheus = await startPrometheus(owner, lines);
    const sqlite = await measureEngine(undefined, () => 0, askPrometheus, plan);
    const postgres = await withPostgres((url, { cpuSeconds }) => measureEngine(url, cpuSeconds, askPrometheus, plan));
    return tableOf("Measurement", sqlite, postgres);
  });
}

/** One sample per device every ten seconds, in order of time. */
function fleetSamples(devices, count) {
  const { between } = generator();
  const since = endSeconds - (10 * count) / devices;
  return Array.from({ length: count }, (_, i) => ({
    t: since + 10 * Math.floor(i / devices),
    host: `web-${i % devices}`,
    load: between(0, 9999) / 100,
  }));
}

/** Returns the time and the number of the newest samples, which are what an hour is of a day. */
async function publishFleet(gateway, devices, samples) {
  for (let i = 0; i < samples.length; i += 5000) await publishBatch(gateway, "together", samples.slice(i, i + 5000));
  const lastHour = { count: devices * Math.ceil(samples.length / devices / 24) };
  // A request has one event per stream, so each event gets its own journal entry, as a single publish does.
  for (let i = 0; i < samples.length; i += devices) {
    if (i === samples.length - lastHour.count) {
      lastHour.since = Math.floor(Date.now() / 1000) + 1;
      await until(() => Date.now() >= lastHour.since * 1000, "the next second");
    }
    const events = samples.slice(i, i + devices).map((payload) => ({ streamId: `device.${payload.host}`, payload }));
    assert.equal((await publishMany(gateway, events)).status, 201);
  }
  return lastHour;
}

/** Selects the events by the time of their commit, as a chart does by default. */
async function loadLastHour(gateway, { since, count }) {
  const { json } = await call(gateway, "GET", `/events/buckets?match=device.*&field=/load&since=${iso(since)}&step=1m`);
  assert.equal(sampleCount(json), count);
}

async function readFleet(gateway, askPrometheus, samples, lastHour) {
  const since = samples[0].t;
  const timeChart = (source) => milliseconds(() => loadChart(gateway, source, since, "step=5m", samples.length));
  await restart(gateway);
  const recent = await milliseconds(() => loadLastHour(gateway, lastHour));
  await restart(gateway);
  const first = await timeChart("device.*");
  const again = await timeChart("device.*");
  const oneStream = await timeChart("together");
  const prometheus = await milliseconds(() => askPrometheus(since, 300, { combinesSeries: true }));
  return {
    "The last hour of a day, ms": recent,
    "First read of the pattern, ms": first,
    "A later read, ms": again,
    "The same events in one stream, ms": oneStream,
    "Prometheus, ms": prometheus,
    "First read / one stream": first / oneStream,
    "First read / Prometheus": first / prometheus,
    "The pattern as NDJSON, ms": await milliseconds(() => download(gateway, "device.*")),
  };
}

function measureFleetOnEngine(store, askPrometheus, { rounds, devices, samples }) {
  return withCleanup(async (owner) => {
    const gateway = await new Gateway({ store }).start();
    owner.after(() => gateway.discard());
    const lastHour = await publishFleet(gateway, devices, samples);
    if (store) await psqlOk(store, "VACUUM ANALYZE");
    else await pause(15_000); // On SQLite, the gateway merges staged events after 10 seconds.
    const results = [];
    for (let round = 0; round < rounds; round += 1) results.push(await readFleet(gateway, askPrometheus, samples, lastHour));
    return results;
  });
}

function measureFleet(devices, rounds, isQuick) {
  const plan = { rounds, devices, samples: fleetSamples(devices, isQuick ? 6000 : 200_000) };
  return withCleanup(async (owner) => {
    const lines = plan.samples.map(({ t, host, load }) => `load{host="${host}"} ${load} ${t}\n`);
    const askPrometheus = await startPrometheus(owner, lines);
    const sqlite = await measureFleetOnEngine(undefined, askPrometheus, plan);
    const postgres = await withPostgres((url) => measureFleetOnEngine(url, askPrometheus, plan));
    return tableOf(`${devices.toLocaleString("en-US")} devices`, sqlite, postgres);
  });
}

/** Returns the tables of the named parts, or of all, in Markdown. It throws if a viewer gets no chart, or a wrong one. */
export async function measureCharts(names, rounds, isQuick) {
  const parts = ["stream", "fleet"];
  if (names.some((name) => !parts.includes(name))) throw new Error(`no such part; there are: ${parts.join(" ")}`);
  const chosen = names.length > 0 ? names : parts;
  const tables = [];
  if (chosen.includes("stream")) tables.push(await measureStream(rounds, isQuick));
  if (chosen.includes("fleet")) for (const devices of [40, 2000]) tables.push(await measureFleet(devices, rounds, isQuick));
  return tables.join("\n\n");
}
