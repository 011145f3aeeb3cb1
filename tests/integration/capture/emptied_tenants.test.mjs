// engines: sqlite postgres
// builds: asan release
// extended: postgres asan
//
// A tenant's stream is compacted ten seconds after it had no rows, so that the next owner of the ID cannot read them.
// The delay depends on the times of events, which the test clock cannot advance, so all cases wait concurrently.

import assert from "node:assert/strict";
import { get } from "node:http";
import { createInterface } from "node:readline";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { captureTools, tableFrom } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../../support/http.mjs";
import { startMirror } from "../../support/mirrors.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { afterRound, saveOffset, setRule } from "../../support/retention.mjs";
import { listedProblem } from "../../support/status.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { openReader, readResponse } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";

const numbers = (count) => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;

/** All that a stream's reader can get, with kept events. */
const history = async (gateway, stream) => (await call(gateway, "GET", at(stream, "/events?limit=1000"))).text;
const shows = (gateway, stream, word) => until(async () => (await history(gateway, stream)).includes(word), `'${word}' in ${stream}`);
const hides = (gateway, stream, word) => until(async () => !(await history(gateway, stream)).includes(word), `no '${word}' in ${stream}`);

// On a busy machine, a dozen simultaneous commands would time out on SQLite's write lock.
let lastCapture = Promise.resolve();

/** Captures a new table by tenant. The tenant `a` has the row 1, whose text is "diary". */
async function notes(gateway, table, ...options) {
  const { sql, capture, liveTable } = captureTools(gateway);
  await sql(`CREATE TABLE ${table} (id integer PRIMARY KEY, tenant text, body text); INSERT INTO ${table} VALUES (1, 'a', 'diary')`);
  const start = () => capture(table, "--stream", `${table}.{tenant}`, "--columns", "id,body", ...options);
  lastCapture = lastCapture.then(start, start);
  await lastCapture;
  await shows(gateway, `${table}.a`, "diary");

  /** Returns when the earlier changes would have been compacted. */
  async function afterDelay() {
    await sql(`INSERT INTO ${table} VALUES (-1, 'witness', 'passing'); DELETE FROM ${table} WHERE id = -1`);
    await shows(gateway, `${table}.witness`, "passing");
    await hides(gateway, `${table}.witness`, "passing");
    await afterRound(gateway);
  }
  return { sql, capture, liveTable, afterDelay };
}

/** Returns the next events of a reader, which must have no gap. */
async function receive(reader, count) {
  const events = [];
  while (events.length < count) {
    const item = await reader.next();
    assert.equal(item.type, "event", JSON.stringify(item));
    events.push(item.event);
  }
  return events;
}

describe("a tenant's stream", { concurrency: true }, () => {
  const gateway = sharedGateway();

  for (const [table, change, rows, ...options] of [
    ["deleted", "DELETE FROM $", {}],
    ["reused", "BEGIN; DELETE FROM $; INSERT INTO $ VALUES (1, 'a', 'new'); COMMIT", { 1: { id: 1, body: "new" } }],
    ["inherited", "DELETE FROM $; INSERT INTO $ VALUES (2, 'a', 'new')", { 2: { id: 2, body: "new" } }],
    ["moved", "UPDATE $ SET tenant = 'b'", {}],
    ["unmatched", "UPDATE $ SET body = 'private'", {}, "--where", "body=diary"],
    ...(usesPostgres ? [["truncated", "TRUNCATE $", {}]] : []),
  ])
    test(`loses its history after its last row has left: ${table}`, async () => {
      const { sql, liveTable } = await notes(gateway, table, ...options);

      await sql(change.replaceAll("$", table));

      await hides(gateway, `${table}.a`, "diary");
      const { events } = (await call(gateway, "GET", at(`${table}.a`, "/events?from=latest"))).json;
      assert.deepEqual(tableFrom(events), rows);
      if (table === "moved") assert.deepEqual(await liveTable("moved.b"), { 1: { id: 1, body: "diary" } });
    });

  test("keeps the history of the next owner", async () => {
    const { sql, afterDelay } = await notes(gateway, "successor");

    await sql("DELETE FROM successor; INSERT INTO successor VALUES (1, 'a', 'draft'); UPDATE successor SET body = 'final'");

    await afterDelay();
    await hides(gateway, "successor.a", "diary");
    assert.match(await history(gateway, "successor.a"), /draft.*final/s);
  });

  test("keeps its history while it always has a row, and so do other kinds of stream", async () => {
    const { sql, capture, afterDelay } = await notes(gateway, "relay");
    await sql("CREATE TABLE single (id integer PRIMARY KEY, body text); INSERT INTO single VALUES (1, 'diary')");
    await capture("single", "--columns", "id,body");
    await setRule(gateway, "relaz.*", { age: 86400, keepLatest: true });
    await publish(gateway, "relaz.a", { body: "diary" }, { query: "?key=1" });

    await sql("INSERT INTO relay VALUES (2, 'a', 'second'); DELETE FROM relay WHERE id = 1; DELETE FROM single");
    await publish(gateway, "relaz.a", "", { query: "?key=1&tombstone=true" });

    await afterDelay();
    for (const stream of ["relay.a", "single", "relaz.a"]) assert.match(await history(gateway, stream), /diary.*"deleted":true/s, stream);
  });

  for (const [table, rule] of Object.entries({ unlimited: {}, closing: { closeAfter: 86400 } }))
    test(`keeps its history under a rule that keeps all events, also after the capture is repeated: ${table}`, async () => {
      const { sql, capture } = await notes(gateway, table);
      const { afterDelay } = await notes(gateway, `beside_${table}`);
      await setRule(gateway, `${table}.*`, rule);
      lastCapture = lastCapture.then(() => capture(table));
      await lastCapture;

      await sql(`DELETE FROM ${table}`);

      await shows(gateway, `${table}.a`, '"deleted":true');
      await afterDelay();
      assert.match(await history(gateway, `${table}.a`), /diary/);
    });

  test("keeps the tombstones for a table that returns", async () => {
    const { sql } = await notes(gateway, "returned");

    await sql("DELETE FROM returned");
    await hides(gateway, "returned.a", "diary");

    const { items } = await readResponse(gateway, "page", { stream: "returned.a", after: 1, latestThrough: 1 });
    const { type, event } = items[0];
    assert.deepEqual([type, event.key, event.deleted], ["event", "1", true]);
  });

  for (const [table, save] of Object.entries({
    stream_consumer: async (table) => saveOffset(gateway, `${table}.a`, "worker", (await streamInfo(gateway, `${table}.a`)).head),
    async pattern_consumer(table) {
      const { position } = (await readResponse(gateway, "NDJSON", { match: `${table}.a*`, after: 0 })).items.at(-1);
      const saved = await call(gateway, "PUT", `/consumers/worker?match=${table}.a*`, { body: JSON.stringify({ position }) });
      assert.equal(saved.status, 200, saved.text);
    },
  }))
    test(`keeps its history for a ${table.replace("_", " ")}, which the status names`, async () => {
      const { sql, afterDelay } = await notes(gateway, table);
      await save(table);
      // No rule asks for this compaction, so it waits even if the rule does not.
      await setRule(gateway, `${table}.*`, { age: 86400, guardConsumers: false });

      await sql(`UPDATE ${table} SET body = 'unprocessed'; DELETE FROM ${table}`);
      await afterDelay();
      const { items } = await readResponse(gateway, "page", { stream: `${table}.a`, after: 1 });
      assert.equal(items[0].event?.payload.body, "unprocessed");
      const hold = await listedProblem(gateway, "retention-held", new RegExp(`2 events of the stream '${table}.a'`));
      assert.equal(hold.consumer, "worker");

      await save(table);
      await hides(gateway, `${table}.a`, "unprocessed");
    });

  test("waits for a conflated pattern that matches it, but not for another tenant's", async (t) => {
    const { sql } = await notes(gateway, "slow");
    const reader = await openReader(gateway, "SSE", { match: "slow.a*", conflate: "16s", removals: true, from: "latest" });
    const other = await openReader(gateway, "SSE", { match: "slow.c*", conflate: "1h" });
    t.after(reader.close);
    t.after(other.close);
    await receive(reader, 1);

    await sql("INSERT INTO slow VALUES (2, 'b', 'passing'); DELETE FROM slow");

    await shows(gateway, "slow.b", "passing");
    await hides(gateway, "slow.b", "passing");
    assert.equal((await receive(reader, 1))[0].deleted, true);
  });

  for (const [table, path] of [
    ["stalled", "/events?match=stalled.a*&after=0"],
    ["blocked", at("blocked.a", "/events?after=0")],
  ])
    test(`waits for a subscriber that has stopped reading: ${path}`, async (t) => {
      const { sql, afterDelay } = await notes(gateway, table);
      const response = await new Promise((resolve) => get(gateway.base + path, { headers: { accept: "text/event-stream" } }, resolve));
      t.after(() => response.destroy());
      for (let i = 0; i < 40; i += 1) await publish(gateway, `${table}.a`, JSON.stringify("x".repeat(250_000)));
      await sql(`INSERT INTO ${table} VALUES (2, 'a', 'last'); DELETE FROM ${table}`);

      await afterDelay();

      let events = 0;
      for await (const line of createInterface(response)) {
        assert.notEqual(line, "event: gap");
        if (line.includes(`"${table}.a"`) && line.includes('"ReplicationFrame"') && ++events === 44) break;
      }
      assert.equal(events, 44);
      await until(async () => (await streamInfo(gateway, `${table}.a`)).count === 0, "the compaction");
    });

  test("is compacted among thousands of events and of tenants", async () => {
    const { sql } = await notes(gateway, "large");
    await sql(`${numbers(5000)} INSERT INTO large SELECT i + 1, 'a', 'diary' FROM n;
      ${numbers(2000)} INSERT INTO large SELECT i + 10000, 't' || (999 + i), 'diary' FROM n`);

    await sql("DELETE FROM large");

    for (const prefix of ["large.a", "large.t1", "large.t2"])
      await until(async () => {
        const { streams } = (await call(gateway, "GET", `/streams?limit=1000&prefix=${prefix}`)).json;
        return streams.length === (prefix === "large.a" ? 1 : 1000) && streams.every(({ count }) => count === 0);
      }, `the compaction of ${prefix}`);
  });

  test("is compacted if no gateway ran, but not before its readers could return", async (t) => {
    const own = await startGateway(t);
    const { sql } = await notes(own, "idle");
    await own.stop();
    await sql("DELETE FROM idle; INSERT INTO idle VALUES (1, 'a', 'new')");

    const later = await startWithClock(t, { store: own.store, date: Date.now() + 60_000 });

    await shows(later, "idle.a", "new");
    await afterRound(later);
    assert.match(await history(later, "idle.a"), /diary/);
    await hides(later, "idle.a", "diary");
    await later.stop();
  });

  test("of a busy inbox causes no gap, and loses its history at every gateway", async (t) => {
    const first = await startGateway(t);
    const { sql } = await notes(first, "inbox");
    const second = await startGateway(t, { store: first.store });
    const mirror = await startMirror(t, first);
    for (const source of [second, mirror]) await shows(source, "inbox.a", "diary");
    const gateways = [first, second, mirror];
    const readers = [];
    const conflated = [];
    for (const source of gateways) {
      for (const transport of ["SSE", "WebSocket"])
        for (const target of [{ stream: "inbox.a" }, { match: "inbox.*" }])
          readers.push(await openReader(source, transport, { ...target, after: 0 }));
      conflated.push(await openReader(source, "SSE", { match: "inbox.*", after: 0, conflate: "2s" }));
    }
    for (const reader of [...readers, ...conflated]) t.after(reader.close);

    // Each position is used again three rounds, or about two seconds, later.
    const positions = ["0", "0", "0"];
    let head = 1;
    const isCompacted = async (source) => !(await history(source, "inbox.a")).includes("diary");
    await until(async () => {
      await sql(`DELETE FROM inbox; INSERT INTO inbox VALUES (${head + 1}, 'a', 'mail')`);
      head += 2;
      const { items } = await readResponse(second, "NDJSON", { match: "inbox.*", after: positions.shift() });
      assert.ok(!items.some(({ type }) => type === "gap"), JSON.stringify(items));
      positions.push(items.at(-1).position);
      await pause(600); // This only sets the pace of the writes.
      return (await Promise.all(gateways.map(isCompacted))).every(Boolean);
    }, "the compaction at all gateways");

    for (const reader of readers) assert.equal((await receive(reader, head)).at(-1).sequence, head);
    for (const reader of conflated) for (let last = 0; last < head;) last = (await receive(reader, 1))[0].sequence;
  });
});
