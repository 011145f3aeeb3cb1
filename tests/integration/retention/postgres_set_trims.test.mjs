// engines: postgres
// builds: release
//
// Trimming and sweeping many streams at once. No gateway runs, so the tests control every step.

import assert from "node:assert/strict";
import { test } from "node:test";
import { succeeds } from "../../support/mirrors.mjs";
import { openStore, place, rowsRead } from "../../support/postgres_schema.mjs";
import { generator, seed } from "../../support/random.mjs";

const tombstone = "application/vnd.streamld.tombstone+json";
const day = 86400;
const columns = (rows, ...names) => names.map((name) => rows.map((row) => row[name]));
const jsonRows = (db, sql, parameters) => db.value(`SELECT coalesce(json_agg(r), '[]') FROM (${sql}) AS r`, parameters);

/** Takes a step as a gateway does. Returns where to continue, or null at the end of a round. */
const sweepStep = (db, from, budget) =>
  db.value("SELECT CASE WHEN NOT is_at_end THEN last_serial + 1 END FROM streamld.sweep($1, $2)", [from, budget]);

/** A deletion's task can remain, because it waits for the transactions of other tests. */
async function sweepAll(db, budget) {
  await db.run(place);
  for (let steps = 0, from = null; await db.value("SELECT bool_or(NOT is_waiting) FROM streamld.leftover"); steps += 1) {
    assert.ok(steps < 5000, "the sweep ends");
    from = await sweepStep(db, from, budget);
  }
}

/** One life of a stream. `events`, `tokens` and the journal's `entries` are the rows that a complete sweep leaves. */
class Model {
  events = [];
  tokens = [];
  entries = [];
  saved = Infinity;

  constructor(name, head) {
    this.name = name;
    this.bounds = { head, horizon: head, floor: head, purged_through: 0, has_trimmed_snapshot: false };
  }

  append(event) {
    Object.assign(event, { name: this.name, sequence: ++this.bounds.head });
    this.events.push(event);
    this.entries.push(event);
    if (event.hasToken) this.tokens.push(event);
    return event;
  }

  newest(through) {
    const keyed = this.events.filter(({ key, sequence }) => key && sequence <= through);
    return keyed.filter((event) => event === keyed.findLast(({ key }) => key === event.key));
  }

  /** Returns the rows of trim_streams(). */
  trim({ through, hasGuard, keepsLatest, tombstoneAge }, place) {
    const { bounds } = this;
    const end = Math.min(through, bounds.head);
    const horizon = Math.max(bounds.horizon, end);
    if (through === null || (hasGuard && this.saved < horizon)) return [];
    const removed = horizon - bounds.horizon;
    bounds.has_trimmed_snapshot ||= this.events.some((event) => event.isSnapshot && event.sequence <= horizon);
    bounds.horizon = horizon;
    if (!keepsLatest) bounds.floor = Math.max(bounds.floor, end);
    const kept = new Set(this.newest(horizon).filter((event) => event.sequence > bounds.floor));
    for (const event of [...kept].filter(({ type }) => keepsLatest && type === tombstone)) {
      if (event.age < tombstoneAge) break;
      bounds.purged_through = event.sequence;
      kept.delete(event);
    }
    this.events = this.events.filter((event) => event.sequence > horizon || kept.has(event));
    this.tokens = this.tokens.filter((event) => event.sequence > horizon || event.age < day);
    this.entries = this.entries.filter((event) => event.sequence >= horizon);
    return [{ place, removed, horizon }];
  }
}

async function publishAged(db, events) {
  await db.run(
    `SELECT CASE WHEN has_token THEN streamld.publish_once(name, sequence::text, 'null', key, type, is_snapshot)
      ELSE streamld.publish(name, 'null', key, type, is_snapshot) END
    FROM unnest($1::text[], $2::int[], $3::text[], $4::text[], $5::bool[], $6::bool[]) AS u (name, sequence, key, type, is_snapshot, has_token)`,
    columns(events, "name", "sequence", "key", "type", "isSnapshot", "hasToken"),
  );
  await db.run(
    `WITH aged AS (SELECT id, n, age FROM unnest($1::text[], $2::int[], $3::int[]) AS u (name, n, age) JOIN streamld.stream USING (name)),
      events AS (UPDATE streamld.event SET created_at = created_at - age FROM aged WHERE stream_id = id AND sequence = n)
    UPDATE streamld.idempotency SET created_at = created_at - age FROM aged WHERE stream_id = id AND last = n`,
    columns(events, "name", "sequence", "age"),
  );
}

test(`trims and sweeps of many streams agree with a model (seed ${seed})`, async (t) => {
  const { db, url } = await openStore(t);
  await db.run("SET jit = off");
  const { between, chance } = generator();
  const pick = (...values) => values[between(0, values.length - 1)];
  const streams = Array.from({ length: 20 }, (_, n) => new Model(`s${10 + n}`, 0));
  const named = (table) => `streamld.${table} LEFT JOIN streamld.stream_identity ON id = stream_id`;
  async function assertRows(sql, rowsOf) {
    const expected = streams.flatMap(rowsOf).map(({ name, sequence }) => ({ name, sequence }));
    assert.deepEqual(await jsonRows(db, `${sql} ORDER BY 1, 2`), expected);
  }

  let from = null;
  for (let round = 1; round <= 20; round += 1) {
    const events = [];
    const age = round <= 8 ? 4 * day : round <= 14 ? 2 * day : 10;
    for (const [n, { name, bounds }] of streams.entries()) {
      if (chance(0.06)) {
        await db.run("SELECT streamld.delete_stream($1)", [name]);
        streams[n] = new Model(name, bounds.head);
      }
      for (let count = between(1, 8); count > 0; count -= 1) {
        const key = pick(null, "a", "a", "b", "c", `k${between(1, 9)}`);
        events.push(streams[n].append({ key, age, type: key && chance(0.3) ? tombstone : null, isSnapshot: chance(0.03), hasToken: chance(0.3) }));
      }
    }
    await publishAged(db, events);
    for (const stream of streams.filter(() => chance(0.15))) {
      stream.saved = stream.bounds.head - between(0, 1);
      await db.run("SELECT streamld.save_offset($1, 'worker', $2)", [stream.name, stream.saved]);
    }

    const trims = (await db.run("SELECT id, head::int FROM streamld.stream ORDER BY name")).map(({ id, head }) => ({
      id,
      through: chance(0.15) ? null : Math.max(0, head + between(-15, 2)),
      hasGuard: chance(0.3),
      keepsLatest: chance(0.8),
      tombstoneAge: pick(0, day, 3 * day, 5 * day),
    }));
    const parameters = columns(trims, "id", "through", "hasGuard", "keepsLatest", "tombstoneAge");
    const results = streams.flatMap((stream, n) => stream.trim(trims[n], n + 1));
    assert.deepEqual(await jsonRows(db, "SELECT * FROM streamld.trim_streams($1, $2, $3, $4, $5) ORDER BY place", parameters), results);
    const [bounds] = columns(streams, "bounds");
    assert.deepEqual(await jsonRows(db, `SELECT ${Object.keys(bounds[0])} FROM ${named("stream_head")} ORDER BY name`), bounds);

    if (chance(0.7)) await db.run(place);
    for (let step = 0; step < 4; step += 1) {
      from = await sweepStep(db, from, pick(1, 2, 9, 30, 100));
      await assertRows("SELECT name, sequence FROM streamld.stream_identity, streamld.latest(name)", (stream) => stream.newest(Infinity));
    }
    if (round % 4 !== 0) continue;
    await sweepAll(db, [2000, 3, 40, 32000, 150][round / 4 - 1]);
    await assertRows(`SELECT name, sequence FROM ${named("event")}`, (stream) => stream.events);
    await assertRows(`SELECT name, last AS sequence FROM ${named("idempotency")}`, (stream) => stream.tokens);
    await assertRows(`SELECT name, through AS sequence FROM ${named("journal")} WHERE kind = 0`, (stream) => stream.entries);
  }

  await succeeds("verify", url);
});

/** Each event has a key, an idempotency key and a journal entry, and every third is a tombstone. */
const publishToEach = (db, prefix, streams, events) =>
  db.run(`SELECT count(streamld.append_event('${prefix}' || i, n::text, '', (n % 5)::text, n % 7 = 0, CASE WHEN n % 3 = 0 THEN '${tombstone}' END, 'null'))
    FROM generate_series(1, ${events}) AS n, generate_series(1, ${streams}) AS i; ${place}`);
const idsOf = (db, prefix) => db.value("SELECT array_agg(id) FROM streamld.stream WHERE starts_with(name, $1)", [prefix]);
const trimEach = (db, ids, through, keepsLatest) =>
  db.run("SELECT streamld.trim_streams($1, $2, $3, $4, $5)", [ids, ...[through, true, keepsLatest, 0].map((value) => ids.map(() => value))]);

test("a large trim does not delay the sweep of smaller ones, and is read only as far as the budget allows", async (t) => {
  const { db } = await openStore(t);
  for (const [prefix, streams, events] of [
    ["before", 5, 2],
    ["large", 1, 2000],
    ["after", 5, 2],
  ]) {
    await publishToEach(db, prefix, streams, events);
    await trimEach(db, await idsOf(db, prefix), events, false);
  }

  const read = await rowsRead(db, "event%", async () => {
    for (let step = 0, from = null; step < 3; step += 1) from = await sweepStep(db, from, 100);
  });

  assert.deepEqual(await db.value("SELECT array_agg(DISTINCT stream_id) FROM streamld.event"), await idsOf(db, "large"));
  assert.ok(read < 600, `${read} rows`);
});

test("a small trim reads few rows of long streams, with stale and with current statistics", async (t) => {
  const { db } = await openStore(t);
  async function trimAndSweep(ids, through, keepsLatest) {
    const from = await db.value("SELECT last_value FROM streamld.journal_serial"); // This skips the dead rows of finished tasks.
    await trimEach(db, ids, through, keepsLatest);
    await sweepStep(db, from, 2000);
  }
  await publishToEach(db, "tiny", 1, 3);
  await db.run("ANALYZE");
  await trimAndSweep(await idsOf(db, "tiny"), 1, true); // The session keeps these plans.
  await publishToEach(db, "long", 5, 500);
  await publishToEach(db, "other", 500, 1);
  await trimEach(db, await idsOf(db, "other"), 1, false);
  await sweepAll(db, 32000);
  const ids = await idsOf(db, "long");

  let through = 0;
  for (const statement of ["SELECT", "DISCARD PLANS", "ANALYZE"]) {
    await db.run(statement);
    for (const keepsLatest of [true, false]) {
      through += 6;
      // Exclude the index of the queue, which keeps dead entries while another test has an open transaction.
      const read = await rowsRead(db, /^(?!journal_queue_written$)/, () => trimAndSweep(ids, through, keepsLatest));
      assert.ok(read < 90 * ids.length, `${read} rows after ${statement}, keepsLatest: ${keepsLatest}`);
    }
    assert.equal(await db.value("SELECT min(sequence)::int FROM streamld.event WHERE stream_id = ANY ($1)", [ids]), through + 1);
  }
});
