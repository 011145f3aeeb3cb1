// engines: sqlite postgres
// builds: asan release tsan
// extended: postgres asan
//
// What reads of buckets share. The tests count the events that the gateway scans. buckets_model.test.mjs checks the results.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { at, call, publish, publishBatch, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { streamNames } from "../../support/publish_many.mjs";
import { until } from "../../support/wait.mjs";
import { publishRounds, trim } from "./fleet.mjs";

const total = 4000;
// Large events make short segments, of about 300 events.
const pad = "x".repeat(3300);
const edges = 1000;

async function fill(gateway, stream, sampleAt = (t) => ({ t, v: t % 7, pad })) {
  for (let first = 0; first < total; first += 500) {
    const batch = Array.from({ length: 500 }, (_, i) => sampleAt(first + i));
    await publishBatch(gateway, stream, batch);
  }
}

const scanned = (gateway) => metric(gateway, "streamld_events_delivered_total");

async function countOf(gateway, path, options) {
  const { status, json, text } = await call(gateway, "GET", path, { fresh: true, ...options });
  assert.equal(status, 200, text);
  return json.series.flatMap(({ buckets }) => buckets).reduce((sum, { count }) => sum + count, 0);
}

async function costOf(gateway, read) {
  const before = await scanned(gateway);
  await read();
  return (await scanned(gateway)) - before;
}

describe("the summaries of buckets", () => {
  for (const [kind, base] of Object.entries({ stream: at("m", "/buckets?"), pattern: "/events/buckets?match=m*&" })) {
    const path = `${base}field=/v&time=/t`;

    test(`a later read of a ${kind} scans only the edges, while its period slides and retention trims`, async (t) => {
      const gateway = await startGateway(t);
      await fill(gateway, "m");
      assert.ok((await costOf(gateway, () => countOf(gateway, path))) >= total);

      for (let round = 1; round <= 3; round += 1) {
        await publish(gateway, "m", { t: total + round, v: 1 });
        await call(gateway, "DELETE", at("m", `/events?through=${round}`));
        const read = async () => assert.equal(await countOf(gateway, `${path}&since=1970-01-01T00:00:${10 + round}Z`), total - 10);
        assert.ok((await costOf(gateway, read)) < edges);
      }
    });

    test(`a crowd on two shards shares the scan of a ${kind}`, async (t) => {
      const gateway = await startGateway(t, { args: ["--shards", "2"] });
      await fill(gateway, "m");
      const viewers = 40;

      const view = async () => assert.equal(await countOf(gateway, path), total);
      const cost = await costOf(gateway, () => Promise.all(Array.from({ length: viewers }, view)));

      assert.ok(cost < 2 * total + viewers * edges, `${cost} events`);
    });
  }

  test("a later viewer of trimmed streams scans little, and gets the result and notice of a full scan", async (t) => {
    const gateway = await startGateway(t);
    const streams = streamNames("m", 20);
    await publishRounds(gateway, streams, 50, (_, round) => Array(4).fill({ key: `${round}`, payload: { v: 1, pad } }));
    const times = new Map();
    for (const stream of streams)
      times.set(
        stream,
        (await readAll(gateway, stream)).map(({ createdAtMs }) => createdAtMs),
      );
    const horizons = new Map();
    let scans = 0;

    /** The horizons differ, so that each segment has one. Some are inside a journal entry, and some at its end. */
    async function trimAll(first, keepsLatest) {
      for (const [index, stream] of streams.entries()) {
        horizons.set(stream, first + 7 * index);
        await trim(gateway, stream, horizons.get(stream), keepsLatest);
      }
    }
    async function view(query) {
      const { json } = await call(gateway, "GET", `/events/buckets?match=m.*&step=1d&field=/v${query}`);
      return { count: json.series[0].buckets.reduce((sum, { count }) => sum + count, 0), incomplete: json.incomplete };
    }
    async function assertViews(sinceMs) {
      const query = sinceMs ? `&since=${new Date(sinceMs).toISOString()}` : "";
      // A new field makes the gateway scan all events again.
      const uncached = await view(`${query}&field=/absent${++scans}`);
      const remaining = streams.flatMap((stream) => times.get(stream).slice(horizons.get(stream)));
      assert.equal(uncached.count, remaining.filter((ms) => ms >= sinceMs).length);
      assert.deepEqual(await view(query), uncached);
      const cost = await costOf(gateway, async () => assert.deepEqual(await view(query), uncached));
      assert.ok(cost < edges, `${cost} events`);
      return uncached.incomplete;
    }

    assert.equal(await assertViews(0), undefined);
    for (const [first, reason] of [
      [1, "compacted"],
      [1, "trimmed"],
      [2, "trimmed"],
    ]) {
      await trimAll(first, reason === "compacted");
      await assertViews(times.get("m.0")[150]);
      assert.deepEqual(await assertViews(0), [reason]);
      for (const index of [50, 150]) await assertViews(times.get("m.0")[index]);
    }
  });

  test("a period that exceeds the cache keeps its first part there", async (t) => {
    const gateway = await startGateway(t, { args: ["--cache-size", "1MiB"] });
    // Each segment has many buckets and long labels.
    const label = "l".repeat(200);
    for (let part = 0; part < 6; part += 1) await fill(gateway, "m", (n) => ({ v: 1, id: `${label}${n % 150}`, pad }));
    const read = async () => assert.equal(await countOf(gateway, at("m", "/buckets?field=/v&by=/id&limit=200&step=1d")), 6 * total);
    await read();

    const cost = await costOf(gateway, read);

    assert.ok(cost > edges && cost < 0.6 * 6 * total, `${cost} events`);
  });

  test("one large event of a key does not multiply the reads of that key's chart", async (t) => {
    const gateway = await startGateway(t);
    const streams = streamNames("m", 500);
    const eventOf = (stream, round) =>
      stream === "m.7" && round === 0 ? { key: "hot", payload: { v: 1, pad: pad.repeat(60) } } : { key: "other", payload: 1 };
    await publishRounds(gateway, streams, 80, eventOf);
    const reads = () => metric(gateway, "streamld_store_reads_total");
    const before = await reads();

    assert.equal(await countOf(gateway, "/events/buckets?match=m.*&field=/v&key=hot"), 1);

    const cost = (await reads()) - before;
    assert.ok(cost <= 30, `${cost} reads for 40,000 entries`);
  });

  test("a read whose step follows from the limit of buckets is cached too", async (t) => {
    const gateway = await startGateway(t);
    // 160 series with 400 samples each are too many buckets of 10 seconds, although the period has only 400.
    const sampleAt = (n) => ({ t: 10 * Math.floor(n / 20), host: n % 20, v: [1, 2, 3, 4, 5, 6, 7, 8], pad: pad.slice(2000) });
    for (let part = 0; part < 2; part += 1) await fill(gateway, "m", (n) => sampleAt(part * total + n));
    const fields = Array.from({ length: 8 }, (_, i) => `field=/v/${i}`).join("&");
    async function read() {
      const { json } = await call(gateway, "GET", at("m", `/buckets?${fields}&by=/host&time=/t&steps=1000`));
      assert.equal(json.stepMs, 30_000);
    }
    await read();

    assert.ok((await costOf(gateway, read)) < edges);
  });

  test("different queries keep the cache within its bound", async (t) => {
    const gateway = await startGateway(t, { args: ["--cache-size", "1MiB"] });
    const events = Array.from({ length: 150 }, (_, n) => ({ t: n, v: n, pad: pad.repeat(3) }));
    await publishBatch(gateway, "m", events);

    for (let query = 0; query < 150; query += 1) await countOf(gateway, at("m", `/buckets?field=/v&field=/f${query}&time=/t&step=1s`));

    const bytes = await metric(gateway, "streamld_bucket_cache_bytes");
    assert.ok(bytes > 2 ** 20 && bytes <= 2 * 2 ** 20, `${bytes} bytes`);
  });

  if (!usesPostgres) return;

  test("a viewer that was cut off continues from its finished segments, and another query does not wait for it", async (t) => {
    const writer = await startGateway(t);
    await fill(writer, "m", (n) => ({ v: 1, pad, ...(n === total - 500 && { marker: 1 }) }));
    await publish(writer, "other", { v: 1 });
    const { gateway, untilHeld, release } = await startHoldingGateway(t, writer.store, '"marker"');
    const path = at("m", "/buckets?field=/v&step=1d");
    const leaving = new AbortController();
    const first = fetch(gateway.base + path, { signal: leaving.signal }).catch(() => {});
    await untilHeld();
    await until(async () => (await scanned(gateway)) > total / 2, "the scan has passed the middle");

    assert.equal(await countOf(gateway, at("other", "/buckets?field=/v")), 1);
    leaving.abort();
    await first;
    release();
    await until(async () => (await metric(gateway, "streamld_readers")) === 0, "the read has ended");

    const cost = await costOf(gateway, async () => assert.equal(await countOf(gateway, path), total));
    assert.ok(cost < total / 2 + edges / 2, `${cost} events`);
  });
});
