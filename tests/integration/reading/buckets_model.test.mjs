// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// Compares buckets with a plain computation, for seeded events and queries. STREAMLD_SEED chooses another seed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { streamNames } from "../../support/publish_many.mjs";
import { generator, seed } from "../../support/random.mjs";
import { keepCopy } from "../../support/restore.mjs";
import { scaled } from "../../support/scale.mjs";
import { parameters } from "../../support/transports.mjs";
import { until as waitUntil } from "../../support/wait.mjs";
import { publishRounds } from "./fleet.mjs";

const { between, chance } = generator();
const pick = (...choices) => choices[between(0, choices.length - 1)];
const some = (...choices) => choices.filter(() => chance(0.4));
const iso = (ms) => new Date(ms).toISOString();
const dayMs = 86_400_000;
const streams = ["m.a", "m.b", "m.private", "other"];
const grants = { owner: { publish: ["*"], subscribe: ["*"], admin: true }, guest: { subscribe: ["m.a", "m.b"] } };
const filters = [
  [{ key: "a1" }, ({ key }) => key === "a1"],
  [{ key: ["a1", "b1"] }, ({ key }) => key === "a1" || key === "b1"],
  [{ keyPrefix: "a" }, ({ key }) => key?.startsWith("a")],
  [{ where: "/room=hall" }, ({ payload }) => payload.room === "hall"],
];

/** Returns a JSON value and its meaning. Sums of quarters are exact, so means can be compared exactly. */
function randomValue() {
  const number = between(-4000, 4000) / 4;
  if (chance(0.7)) return [pick(number, `${number}`, number.toExponential()), number];
  return chance(0.6) ? [pick(null, "", "n/a", "NaN", "5 kg", true), null] : [pick(undefined, {}, [1]), undefined];
}

/** Returns a JSON value and its meaning in milliseconds. */
function randomTime() {
  if (chance(0.05)) return [pick(undefined, null, "soon", "2026-02-30", 1e20, {}), undefined];
  const ms = pick(Date.UTC(1931, 4, 5), 0, Date.UTC(2024, 1, 29)) + between(-50, 50) * pick(1, 1000, 3_600_007);
  if (chance(0.1)) return [iso(ms).slice(0, 10), Math.floor(ms / dayMs) * dayMs];
  const texts = [iso(ms), iso(ms + 19_800_000).replace("Z", "+05:30"), iso(ms).replace("T", " ").replace("Z", "")];
  const numbers = Math.abs(ms) < 1e11 ? [ms / 1000] : [ms / 1000, ms];
  return [pick(...texts, ...numbers, ...numbers.map(String)), ms];
}

function randomEvent(stream) {
  const [v, w, t] = [randomValue(), randomValue(), randomTime()];
  const payload = { v: v[0], "a/b": { w: w[0] }, t: t[0], room: pick("hall", "hall", 'é"', 7, "7", false, null, undefined) };
  return { stream, key: pick("a1", "a2", "b1", undefined), payload, meanings: { "/v": v[1], "/a~1b/w": w[1], "/t": t[1] } };
}

async function publishEvents(gateway, stream, events = Array.from({ length: between(1, 120) }, () => randomEvent(stream))) {
  const { json } = await call(gateway, "POST", at(stream, "/events"), {
    headers: { "content-type": "application/x-ndjson; profile=envelope" },
    body: events.map(({ key, payload }) => JSON.stringify({ key, payload })).join("\n"),
  });
  const stored = await readAll(gateway, stream, { after: json.first - 1 });
  await publish(gateway, stream, "", { query: "?key=a1&tombstone=true" });
  return events.map((event, i) => ({ ...event, sequence: stored[i].sequence, createdAtMs: stored[i].createdAtMs }));
}

const timeOf = (event, time) => (time ? event.meanings[time] : event.createdAtMs);

function randomQuery(events) {
  const time = pick("/t", undefined);
  const times = events.map((event) => timeOf(event, time)).filter(Number.isFinite);
  times.sort((a, b) => a - b);
  const first = between(0, times.length - 1);
  const end = Math.max(times[first] + 1, pick(...times.slice(first, first + pick(100, times.length))));
  const width = pick({}, { steps: pick(2, 7, 5000) }, { step: `${pick(1, 7, 1000, dayMs)}ms` });
  const period = { since: pick(iso(times[first]), undefined), until: pick(iso(end), undefined) };
  return { field: some("/v", "/a~1b/w"), by: some("key", "stream", "/room"), time, limit: 200, ...period, ...width };
}

function groupsOf(items, nameOf) {
  const groups = new Map();
  for (const item of items) {
    if (!groups.has(nameOf(item))) groups.set(nameOf(item), []);
    groups.get(nameOf(item)).push(item);
  }
  return [...groups];
}

function automaticStep(samples, steps = 100) {
  const widths = [1, 5, 10, 50, 100, 500, 1000, 5000, 10_000, 30_000, 60_000, 300_000, 600_000, 1_800_000, 3_600_000, 10_800_000];
  while (widths.length < 50) widths.push(2 * widths.at(-1));
  return widths.find((ms) => samples.length === 0 || Math.floor(samples.at(-1).ms / ms) - Math.floor(samples[0].ms / ms) < steps);
}

function bucketOf([startMs, samples]) {
  const start = iso(startMs).replace(".000", "");
  const [first, last] = [samples[0], samples.at(-1)];
  if (!first.field) return { start, count: samples.length };
  const numbers = samples.map(({ value }) => value).filter((value) => value !== null);
  const count = numbers.length;
  const [min, max, mean] = count ? [Math.min(...numbers), Math.max(...numbers), numbers.reduce((a, b) => a + b) / count] : [null, null, null];
  const ends = { first: first.value, firstAtMs: first.ms, last: last.value, lastAtMs: last.ms };
  return { start, count, nulls: samples.length - count, min, max, mean, ...ends };
}

const seriesName = ({ field, labels }) => JSON.stringify([field, labels]);

function compute(events, { field: fields, by, time, since, until, step, steps, limit }) {
  const all = events.flatMap((event) => {
    const labels = Object.fromEntries(by.map((name) => [name, (name === "/room" ? event.payload.room : event[name]) ?? null]));
    const values = fields.length > 0 ? fields.map((field) => ({ field, value: event.meanings[field] })) : [{ value: 1 }];
    return values
      .filter(({ value }) => value !== undefined)
      .map((one) => ({ ...one, event, labels, group: JSON.stringify(labels), ms: timeOf(event, time) }));
  });
  const untimed = new Set(all.filter(({ ms }) => ms === undefined).map(({ event }) => event)).size || undefined;
  const [sinceMs, untilMs] = [since ? Date.parse(since) : -Infinity, until ? Date.parse(until) : Infinity];
  const inPeriod = all.filter(({ ms }) => ms >= sinceMs && ms < untilMs);
  const groups = new Set([...new Set(inPeriod.map(({ group }) => group))].slice(0, limit));
  const samples = inPeriod.filter(({ group }) => groups.has(group));
  samples.sort((a, b) => a.ms - b.ms);
  const stepMs = step ? Number.parseInt(step, 10) : automaticStep(samples, steps);
  const bucketsOf = (group) => groupsOf(group, ({ ms }) => Math.floor(ms / stepMs) * stepMs).map(bucketOf);
  return { untimed, stepMs, series: Object.fromEntries(groupsOf(samples, seriesName).map(([name, group]) => [name, bucketsOf(group)])) };
}

const subjects = [
  [at("m.a", "/buckets?"), "guest", ["m.a"]],
  ["/events/buckets?match=m.*&", "guest", grants.guest.subscribe],
  ["/events/buckets?match=m.*&", "owner", streams.slice(0, 3)],
  ["/events/buckets?prefix=m.&", "owner", streams.slice(0, 3)],
];
const noFilter = [{}, () => true];

/** Returns the response, after it has compared the buckets with those of the model. */
async function compareRead(gateway, events, [path, role, readable], [filter, passes], query) {
  const url = path + new URLSearchParams(parameters({ ...query, ...filter }));
  const { status, json, text } = await call(gateway, "GET", url, { headers: as(role) });
  try {
    assert.equal(status, 200, text);
    const series = Object.fromEntries(json.series.map((one) => [seriesName(one), one.buckets]));
    const selected = events.filter((event) => readable.includes(event.stream) && passes(event));
    assert.deepEqual({ untimed: json.untimed, stepMs: json.stepMs, series }, compute(selected, query));
  } catch (error) {
    assert.fail(`${url} as ${role}: ${error.message}`);
  }
  return json;
}

async function compareRandomRead(gateway, events, trimmed) {
  const subject = pick(...subjects);
  const query = randomQuery(events);
  const { incomplete = [], untimed } = await compareRead(gateway, events, subject, chance(0.5) ? pick(...filters) : noFilter, query);
  const skipped = untimed ? ["untimed"] : [];
  if (!subject[2].some((stream) => trimmed.includes(stream))) assert.deepEqual(incomplete, skipped);
  else if (query.time || !query.since) assert.deepEqual(incomplete, ["trimmed", ...skipped]);
}

test(`buckets equal a plain computation, with STREAMLD_SEED=${seed}`, async (t) => {
  const gateway = await startGateway(t, { args: ["--tokens", operatorFile(tokenLines(grants), t)] });
  gateway.headers = as("owner");
  let events = [];
  const trimmed = [];
  for (const stream of [undefined, "m.private", "m.a"]) {
    for (const name of [...streams, ...streams]) events.push(...(await publishEvents(gateway, name)));
    if (stream) {
      const { sequence } = pick(...events.filter((event) => event.stream === stream));
      assert.equal((await call(gateway, "DELETE", at(stream, `/events?through=${sequence}`))).status, 200);
      events = events.filter((event) => event.stream !== stream || event.sequence > sequence);
      trimmed.push(stream);
    }
    for (let read = 0; read < 60; read += 1) await compareRandomRead(gateway, events, trimmed);
  }
});

/** A store whose streams change between reads, with the events that it should have. */
class ChangingStore {
  events = [];
  #clockMs = Date.UTC(2026, 0, 1);

  /** `other` is a second gateway, so that the first one learns of a trim only from the store. */
  constructor(gateway, other) {
    Object.assign(this, { gateway, other });
  }

  /** The events are large, so that a few hundred fill a segment of the cache. Some of them come late, or have equal times. */
  async publish(stream, count) {
    const events = Array.from({ length: count }, () => {
      const event = randomEvent(stream);
      this.#clockMs += pick(0, 0, 1000, 7000);
      const ms = this.#clockMs - (chance(0.003) ? between(1, 50) * 60_000 : 0);
      const t = chance(0.01) ? undefined : ms;
      return { ...event, payload: { ...event.payload, t, pad: "x".repeat(8000) }, meanings: { ...event.meanings, "/t": t } };
    });
    this.events.push(...(await publishEvents(this.gateway, stream, events)));
  }

  /** Each event has its own journal entry. Some events of m.b exceed the bytes of a page. The model lacks their commit times. */
  async interleave(names, rounds) {
    const heads = {};
    for (const stream of names) heads[stream] = this.events.findLast((event) => event.stream === stream)?.sequence ?? 0;
    await publishRounds(this.gateway, names, rounds, (stream) => {
      const { key, payload, meanings } = randomEvent(stream);
      this.#clockMs += 1000;
      const t = this.#clockMs;
      this.events.push({ stream, key, payload, sequence: ++heads[stream], meanings: { ...meanings, "/t": t } });
      return { key, payload: { ...payload, t, pad: "x".repeat(stream === "m.b" && chance(0.1) ? 150_000 : 100) } };
    });
  }

  async trim(stream, query = "") {
    const { sequence } = this.events.filter((event) => event.stream === stream)[between(0, 60)];
    assert.equal((await call(this.other, "DELETE", at(stream, `/events?through=${sequence}${query}`))).status, 200);
    this.events = this.events.filter((event) => event.stream !== stream || event.sequence > sequence);
  }

  async delete(stream) {
    assert.ok((await call(this.other, "DELETE", at(stream))).status < 300);
    this.events = this.events.filter((event) => event.stream !== stream);
  }
}

/** Repeats a few queries with other periods and steps. A field that no event has makes the gateway scan all events again. */
async function compareRepeatedReads({ gateway, events }, charts) {
  for (const { subject, filter, ...chart } of charts) {
    const times = events.map((event) => timeOf(event, chart.time)).filter(Number.isFinite);
    times.sort((a, b) => a - b);
    const first = between(0, times.length >> 1);
    const period = { since: pick(iso(times[first]), undefined), until: pick(iso(times[between(first, times.length - 1)] + 1), undefined, undefined) };
    const query = { ...chart, ...period, ...pick({}, { steps: pick(2, 20, 2000) }, { step: `${pick(7000, 900_000)}ms` }), limit: pick(200, 200, 2) };
    const uncached = { ...query, field: [...query.field, `/absent${between(0, 1e9)}`] };

    const cached = await compareRead(gateway, events, subject, filter, query);
    const url = subject[0] + new URLSearchParams(parameters({ ...uncached, ...filter[0] }));
    const { json: fresh } = await call(gateway, "GET", url, { headers: as(subject[1]) });
    assert.deepEqual({ ...cached, nowMs: 0 }, { ...fresh, nowMs: 0 }, url);
  }
}

for (const cacheSize of scaled(["16MiB", "1MiB"], ["1MiB"]))
  test(`cached summaries give the result of a fresh scan, with --cache-size ${cacheSize} and STREAMLD_SEED=${seed}`, async (t) => {
    const args = ["--tokens", operatorFile(tokenLines(grants), t), "--cache-size", cacheSize];
    const gateway = await startGateway(t, { args });
    const other = await startGateway(t, { args, store: gateway.store });
    gateway.headers = other.headers = as("owner");
    const store = new ChangingStore(gateway, other);
    // Some charts differ only in their tokens, and some only in their filters.
    const common = { field: ["/v"], by: ["stream"], time: "/t" };
    const charts = subjects.slice(0, 3).flatMap((subject) => {
      const chart = {
        subject,
        field: ["/v", ...some("/a~1b/w")],
        by: some("key", "stream", "/room"),
        time: subject === subjects[2] ? "/t" : undefined,
      };
      return [
        { ...common, subject, filter: noFilter },
        { ...common, subject, filter: pick(...filters.slice(1)) },
        { ...chart, filter: pick(noFilter, ...filters) },
      ];
    });
    const publishAll = async (count) => {
      for (const stream of streams) await store.publish(stream, between(count / 2, count));
    };
    for (let round = 0; round < 3; round += 1) await publishAll(200);
    const changes = [
      () => publishAll(20),
      () => store.trim("m.a"),
      () => store.trim("m.private"),
      () => store.trim("m.a", "&keep-latest=true"),
      () => store.delete("m.b"),
      () => publishAll(200),
    ];
    for (const change of [() => {}, ...changes]) {
      await change();
      for (let repeat = 0; repeat < scaled(2, 1); repeat += 1) await compareRepeatedReads(store, charts);
    }

    // After a restore, other events get the same sequence numbers. The test's copy of Postgres lacks the journal.
    await other.stop();
    const restorable = charts.filter(({ subject }) => gateway.engine === "sqlite" || subject === subjects[0]);
    const [restore, kept, { epoch }] = [await keepCopy(gateway), [...store.events], await streamInfo(gateway, "m.a")];
    await store.publish("m.a", 400);
    await compareRepeatedReads(store, restorable);
    await restore();
    await waitUntil(async () => (await streamInfo(gateway, "m.a")).epoch !== epoch, "a new epoch");
    store.events = kept;
    await store.publish("m.a", 400);
    for (let repeat = 0; repeat < 3; repeat += 1) await compareRepeatedReads(store, restorable);
  });

test(`buckets of interleaved single events equal a plain computation, with STREAMLD_SEED=${seed}`, async (t) => {
  const names = ["m.a", "m.b", ...streamNames("m", 28)];
  const gateway = await startGateway(t, { args: ["--tokens", operatorFile(tokenLines(grants), t)] });
  gateway.headers = as("owner");
  const store = new ChangingStore(gateway, gateway);
  const chart = { subject: ["/events/buckets?match=m.*&", "owner", names], filter: noFilter, field: ["/v"], by: [], time: "/t" };
  const charts = [chart, { ...chart, filter: filters[0] }, { ...chart, subject: subjects[1], by: ["stream"] }];
  const changes = [
    () => store.interleave([...names, "other"], 150),
    () => store.trim("m.7"),
    () => store.trim("m.b"),
    () => store.trim("m.a", "&keep-latest=true"),
    () => store.delete("m.12"),
    () => store.interleave(names, 10),
  ];
  for (const change of changes) {
    await change();
    for (const { subject, filter, ...query } of charts) await compareRead(gateway, store.events, subject, filter, query);
    await compareRepeatedReads(store, charts);
  }
});
