// engines: postgres
// builds: release
//
// append_event() and follow_journal() must agree with the general functions for which they stand in, and gateways must use them.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { call, publish } from "../../support/http.mjs";
import { PostgresServer, withSql } from "../../support/postgres.mjs";
import { openStore, rowsRead } from "../../support/postgres_schema.mjs";
import { withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

const arrays = async (db, text) => (await db.client.query({ text, rowMode: "array" })).rows;
const follow = (db, after, count, bytes) => db.run("SELECT * FROM streamld.follow_journal($1, $2, $3)", [after, count, bytes]);

/** Returns a query file with its variables off. */
const queryFile = (name) =>
  readFileSync(new URL(`../../../store/postgres/read/${name}.sql`, import.meta.url), "utf8").replace(/^\\if.*?^\\(else|endif)|^\\endif/gms, "");

/** Appends events with payloads of these sizes as one journal entry. */
const appendBatch = (db, stream, sizes) =>
  db.run(
    `SELECT streamld.append_events(ARRAY[$1], '{1}', ARRAY[count(*)::int], '{NULL}', '{NULL}', '{NULL}', '{f}', array_agg(1), array_agg(n::int),
      array_agg('k' || n), array_agg(n = 2), array_agg('text/plain'::text), array_agg(repeat('x', size)::bytea), '{}', '{}', 0)
    FROM unnest($2::int[]) WITH ORDINALITY AS u (size, n)`,
    [stream, sizes],
  );

test("follow_journal() returns the entries of read_journal() with the events of read_pages()", async (t) => {
  const { db, url } = await openStore(t);
  await db.run(queryFile("read_journal") + queryFile("read_pages"));
  for (const sizes of [[1], [2, 3, 4]])
    for (const stream of ["open", "closed", "abandoned", "deleted", "recreated", "trimmed", "compacted"]) await appendBatch(db, stream, sizes);
  await db.run(`SELECT streamld.close('closed'), streamld.close('abandoned'), streamld.delete_stream('deleted'),
      streamld.delete_stream('recreated'), streamld.publish('recreated', '1'), streamld.delete_stream('recreated'), streamld.publish('recreated', '2'),
      streamld.publish('open', '{"streamldtype":"application/json","id":"1","data":1}', NULL, 'application/vnd.streamld.attributed+json'),
      streamld.trim_stream('trimmed', 3, false, false, NULL, false, 0), streamld.trim_stream('compacted', 4, false, false, NULL, true, 0);
    UPDATE streamld.stream_head SET close_reason = 'abandoned' WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = 'abandoned')`);

  async function assertAgrees(position) {
    const rows = await arrays(db, `SELECT * FROM streamld.follow_journal(${position}, 100, 1000000)`);
    const entries = await arrays(db, `EXECUTE read_journal(${position}, '', 100, NULL, NULL, true, NULL)`);
    const state = entries.pop().slice(-4, -1);
    const expected = [];
    for (const [place, kind, stream, epoch, after, through, reason] of entries) {
      const page = await arrays(db, `EXECUTE read_pages('{${stream}}', '{${after}}', '{${through}}', '{""}', '{100}', '{1000}', 1000)`);
      const end = page.pop();
      const bounds = kind === 2 ? Array(8).fill(null) : end.slice(0, 8);
      for (const event of page.length > 0 ? page : [end])
        expected.push([...bounds, ...event.slice(8, 18), place, kind, stream, epoch || null, after, through, reason, ...state]);
    }
    const withStream = rows.filter((row) => row[20] !== null);
    assert.deepEqual(withStream, expected);
    assert.deepEqual(rows.at(-1).slice(-3), state);
  }

  for (const position of [0, 10, 21, 22, 30]) await assertAgrees(position);
  for (const renewal of ["0", "z"]) {
    await db.run("INSERT INTO streamld.meta VALUES ('epochs_renewed', $1) ON CONFLICT (key) DO UPDATE SET value = $1", [renewal]);
    await assertAgrees(21);
  }
  const gateway = await startGateway(t, { store: url });
  const { next } = (await call(gateway, "GET", "/events?prefix=open&after=0")).json;
  assert.ok(next.includes((await follow(db, 22, 100, 0))[0].journal_epoch), next);
  await gateway.stop();
});

test("follow_journal() returns every entry, but only the payloads within its byte limit", async (t) => {
  const { db } = await openStore(t);
  for (const sizes of [[10], [1000, 1000], [100000], [10, 5000], Array(200).fill(400)]) await appendBatch(db, "s", sizes);

  for (const [bytes, events] of [
    [0, 0],
    [3000, 1],
    [10000, 4],
    [65536, 5],
    [1000000, 206],
  ]) {
    const rows = await follow(db, 0, 100, bytes);
    const payloads = rows.flatMap(({ payload }) => (payload ? [payload] : []));
    assert.equal(new Set(rows.map(({ place }) => place)).size, 5);
    assert.equal(payloads.length, events);
    assert.ok(Buffer.concat(payloads).length <= bytes);
  }
  assert.equal(await rowsRead(db, "event%", () => follow(db, 4, 100, 65536)), 0, "a bulk load is not read");
});

test("follow_journal() returns nothing if the reader is far behind, or if entries remain queued", async (t) => {
  const { db } = await openStore(t);
  await db.run("SELECT streamld.publish('s', '1') FROM generate_series(1, 15)");
  const count = async (after) => (await follow(db, after, 10, 65536)).length;

  await db.run("BEGIN READ ONLY");
  assert.equal(await count(0), 0);
  await db.run("COMMIT");
  assert.deepEqual([await count(6), await count(5), await count(6)], [0, 0, 9]);
  assert.equal(await rowsRead(db, "event%", () => count(0)), 0);
});

test("append_event() returns and stores the same as append_events()", async (t) => {
  const { db, url } = await openStore(t);
  const single = "append_event($1, $2, $3, 'k', true, 'text/plain', 'x')";
  const general = `append_events(ARRAY[$1], '{1}', '{1}', '{NULL}', ARRAY[$2], ARRAY[$3::bytea], '{f}', '{1}', '{1}', '{k}', '{t}', '{text/plain}',
    '{x}', '{NULL}', '{NULL}', 0)`;
  // The statuses without an idempotency key, and with a new, a replayed and a conflicting one.
  const statuses = { open: "0012", closed: "6612", locked: "4444", mirrored: "0012", full: "5512", deleted: "0000", missing: "0000" };
  const tokens = [null, "new", "used", "used"];
  for (const stream of Object.keys(statuses).slice(0, -1)) await db.run(`SELECT streamld.${general}`, [stream, "used", "2"]);
  await db.run(`SELECT streamld.close('closed'), streamld.delete_stream('deleted'), streamld.publish('open', '1');
    INSERT INTO streamld.attribute SELECT id, 'streamld.mirrored', '1' FROM streamld.stream WHERE name = 'mirrored';
    UPDATE streamld.stream_head SET head = 9007199254740991 WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = 'full')`);
  const oldEpochs = await db.value("SELECT array_agg(epoch) FROM streamld.stream");

  /** Returns the result and the tables, without the values that differ between two runs. */
  async function outcomeOf(append, parameters) {
    await db.run("BEGIN");
    const [{ epoch, created_at_ms: time, ...result }] = await db.run(`SELECT * FROM streamld.${append}`, parameters);
    const tables = ["stream_head", "event", "idempotency", "attribute", "journal_queue"].map(
      (table) =>
        `SELECT to_jsonb(r) - '{stream_id,stream_ids,serial,written,created_at,millisecond,last_event_at}'::text[] FROM streamld.${table} AS r`,
    );
    const rows = await db.run(`${tables.join(" UNION ALL ")} ORDER BY 1`);
    const isStored = `SELECT epoch = $3 AND e.created_at * 1000 + millisecond = $4 AND last_event_at = e.created_at
      FROM streamld.stream JOIN streamld.event AS e ON stream_id = id WHERE name = $1 AND sequence = $2`;
    if (result.status === 0) assert.ok(await db.value(isStored, [parameters[0], result.last, epoch, time]));
    await db.run("ROLLBACK");
    return { ...result, epoch: epoch && oldEpochs.indexOf(epoch), time: result.status === 0 || time, rows };
  }

  await withSql(url, async (holder) => {
    await holder.run("BEGIN; SELECT streamld.lock_stream('locked')");
    for (const [stream, expected] of Object.entries(statuses)) {
      for (const [n, token] of tokens.entries()) {
        const parameters = [stream, token, token && `${n}`];
        const outcome = await outcomeOf(single, parameters);
        assert.equal(outcome.status, Number(expected[n]), `${parameters}`);
        assert.deepEqual(outcome, await outcomeOf(general, parameters));
      }
    }
  });
});

test("a gateway publishes and follows single events without the general functions", async (t) => {
  // Nested statements are counted too, because append_event() can itself fall back to append_events().
  const settings = { shared_preload_libraries: "pg_stat_statements", "pg_stat_statements.track": "all" };
  const server = await PostgresServer.create(t, { fsync: false, settings });
  const value = (text, parameters) => withSql(server.url(), (db) => db.value(text, parameters));
  const callsOf = (name) => value("SELECT coalesce(sum(calls), 0)::int FROM pg_stat_statements WHERE query ~ $1", [`streamld\\.(${name})\\(`]);
  const generalRead = "read_journal|read_entries";
  await value("CREATE EXTENSION pg_stat_statements");
  const gateway = await startGateway(t, { store: server.url() });
  await value("SELECT pg_stat_statements_reset()");
  await publish(gateway, "jobs.1", 0);

  await withSse(gateway, "/events?prefix=jobs.&after=0", {}, async (subscriber) => {
    await subscriber.message();
    assert.ok((await callsOf("append_events")) > 0, "the creation of the stream is counted");
    assert.ok((await callsOf(generalRead)) > 0, "the read of the history is counted");

    // The subscriber uses the general read until it has caught up.
    await until(async () => {
      await value("SELECT pg_stat_statements_reset()");
      for (let n = 0; n < 10; n += 1) {
        await publish(gateway, "jobs.1", n);
        await subscriber.message();
      }
      return (await callsOf(generalRead)) === 0;
    }, "ten deliveries without the general read");

    assert.equal(await callsOf("append_event"), 10);
    assert.equal(await callsOf("append_events"), 0);
    assert.ok((await callsOf("follow_journal")) >= 10);
  });
  await gateway.stop();
});
