// engines: postgres
// builds: release
// tools: pgbouncer
//
// Retention works in batches, no stream delays the rest of its batch, and one gateway does the work.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { fill } from "../../support/http.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { freshDatabase, PostgresServer, psqlOk, SqlSession } from "../../support/postgres.mjs";
import { openRelay } from "../../support/postgres_relay.mjs";
import { asGateway } from "../../support/postgres_schema.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { afterRound, consumePattern, saveOffset, setRule, trimmedTo } from "../../support/retention.mjs";
import { listedProblem } from "../../support/status.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { openReader } from "../../support/transports.mjs";
import { until, within } from "../../support/wait.mjs";

async function openSession(t, url) {
  const session = await SqlSession.open(url);
  t.after(() => session.close());
  return session;
}

const publishToEach = (db, prefix, streams) =>
  db.run(`SELECT count(streamld.publish('${prefix}' || i, '1')) FROM generate_series(1, ${streams}) AS i`);
const trimmedInAll = (db, events) => until(() => db.value(`SELECT sum(horizon) = ${events} FROM streamld.stream`), `${events} events are trimmed`);

describe("retention on Postgres", { concurrency: true }, () => {
  test("a restricted role applies every kind of rule in few transactions", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const schema = (await runToEnd(["sql", "--engine", "postgres", "--roles"])).stdout;
    await psqlOk(server.url(), `${schema}\nCREATE ROLE app LOGIN IN ROLE streamld_gateway;`);
    const db = await openSession(t, server.url());
    const rules = ["count => 0", "age => 0, keep_latest => true", "bytes => 0, guard_consumers => true", "close_after => 1", "expire_after => 0"];
    for (const [n, rule] of rules.entries()) {
      await publishToEach(db, `${n}.`, 300);
      await db.run(`SELECT streamld.set_retention(prefix => '${n}.', ${rule})`);
    }

    await startGateway(t, { store: server.url("postgres", "app") });

    await trimmedInAll(db, 900);
    const hasEnded = "SELECT count(*) = 1200 AND count(*) FILTER (WHERE is_closed AND close_reason = 'abandoned') = 300 FROM streamld.stream_head";
    await until(() => db.value(hasEnded), "the streams are closed and deleted");
    const transactions = await db.run("SELECT xmin::text FROM streamld.stream_head UNION SELECT xmin::text FROM streamld.deleted_stream");
    assert.ok(transactions.length < 150, `${transactions.length} transactions for 1,500 streams`);
    assert.equal(await db.value("SELECT count(*)::int FROM streamld.meta WHERE key LIKE 'retention_leader:%'"), 1);
  });

  test("a restricted role waits for the consumer of a pattern, and each gateway names it", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const schema = (await runToEnd(["sql", "--engine", "postgres", "--roles"])).stdout;
    await psqlOk(server.url(), `${schema}\nCREATE ROLE app LOGIN IN ROLE streamld_gateway;`);
    const store = server.url("postgres", "app");
    const [leader, idle] = [await startGateway(t, { store }), await startGateway(t, { store, args: ["--apply-retention", "off"] })];
    await fill(leader, "s.a", 3);
    await consumePattern(leader, "s.*", "worker", 1);

    await setRule(leader, "s.*", { count: 0 });

    for (const gateway of [leader, idle]) await listedProblem(gateway, "retention-held", /'worker' of the pattern 's\.\*'/);
    await trimmedTo(leader, "s.a", 2);
  });

  test("the consumers of many patterns do not cost a round trip each", async (t) => {
    const [users, rounds] = [200, 100];
    const server = await PostgresServer.create(t, { fsync: false });
    const writer = await startGateway(t, { store: server.url(), args: ["--apply-retention", "off"] });
    const db = await openSession(t, server.url());
    const names = streamNames("user", users);
    for (let round = 0; round < rounds; round += 1) await publishMany(writer, eventsFor(names.map((name) => `${name}.inbox`)));
    // Many events of all streams lie between the positions of the consumers.
    for (const [n, name] of names.entries()) await consumePattern(writer, `${name}.*`, "phone", 1 + (n % rounds));
    await setRule(writer, "user.*", { count: 0 });
    await writer.stop();
    const relay = await openRelay(t, server.url());

    await startGateway(t, { store: relay.url, args: ["--poll-interval", "1m"] });

    await trimmedInAll(db, (users * (rounds + 1)) / 2);
    assert.ok(relay.counts.trips < users, `${relay.counts.trips} round trips`);
  });

  test("the emptied tenants of a lagging pattern subscriber do not cost a search each", async (t) => {
    const tenants = 200;
    const server = await PostgresServer.create(t, { fsync: false, settings: { shared_preload_libraries: "pg_stat_statements" } });
    const gateway = await startGateway(t, { store: server.url() });
    const db = await openSession(t, server.url());
    const { sql, capture } = captureTools(gateway);
    await sql(
      `CREATE TABLE notes AS SELECT i AS id, 't' || i AS tenant FROM generate_series(1, ${tenants}) AS i; ALTER TABLE notes ADD PRIMARY KEY (id)`,
    );
    await capture("notes", "--stream", "notes.{tenant}", "--columns", "id");
    await sql("DELETE FROM notes WHERE id % 2 = 0");
    await until(() => db.value(`SELECT sum(head) = ${1.5 * tenants} FROM streamld.stream_head`), "the first deletions");
    const reader = await openReader(gateway, "SSE", { match: "notes.t*", conflate: "1h", from: "latest" });
    t.after(reader.close);
    for (let row = 0; row < tenants / 2; row += 1) await reader.next();
    await sql("CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()");

    await sql("DELETE FROM notes");

    // The witness shows that the second deletions are old enough. The subscriber has not received them, so it holds those streams at 1.
    await sql("INSERT INTO notes VALUES (0, 'witness'); DELETE FROM notes");
    await trimmedInAll(db, 1.5 * tenants + 2);
    await afterRound(gateway);
    const searches = await db.value("SELECT sum(calls)::int FROM pg_stat_statements WHERE query ~ 'read_entries'");
    assert.ok(searches > 0 && searches < tenants / 4, `${searches} searches`);
    assert.equal(await db.value("SELECT count(*)::int FROM streamld.stream WHERE horizon = 1 AND name ~ '[13579]$'"), tenants / 2);
  });

  test("locked streams and a failing trigger do not hold back the rest of a batch", async (t) => {
    const gateway = await startGateway(t);
    const [db, holder] = [await openSession(t, gateway.store), await openSession(t, gateway.store)];
    await publishToEach(db, "s.", 250);
    const id = await db.value("SELECT id FROM streamld.stream WHERE name = 's.222'");
    await db.run(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
      CREATE TRIGGER refuse BEFORE UPDATE ON streamld.stream_head FOR EACH ROW WHEN (new.stream_id = ${id}) EXECUTE FUNCTION refuse()`);
    await holder.run("BEGIN");
    await publishToEach(holder, "s.", 200);

    await setRule(gateway, "s.*", { count: 0 });

    await trimmedInAll(db, 49);
    await holder.run("ROLLBACK; DROP TRIGGER refuse ON streamld.stream_head");
    await trimmedInAll(db, 250);
  });

  test("another gateway takes over from a killed leader through PgBouncer", { skip: needsCommand(pgbouncer, "--version") }, async (t) => {
    const database = await freshDatabase();
    const store = await startPgBouncer(t, database.url);
    const leader = await startGateway(t, { store });
    await setRule(leader, "s*", { count: 1, guardConsumers: true });
    await fill(leader, "s", 1);
    await saveOffset(leader, "s", "worker", 1);
    await fill(leader, "s", 3);
    await trimmedTo(leader, "s", 3);
    const other = await startGateway(t, { store });
    t.after(() => database.drop());

    await leader.kill9();
    await saveOffset(other, "s", "worker", 4); // This sends no notification.

    await trimmedTo(other, "s", 1);
  });

  test("another gateway takes over from a leader whose role cannot trim", async (t) => {
    const { url, drop } = await freshDatabase();
    await psqlOk(url, (await runToEnd(["sql", "--engine", "postgres", "--roles"])).stdout);
    const leader = await startGateway(t, { store: asGateway(url) });
    await setRule(leader, "s", { count: 1 });
    await fill(leader, "s", 3);
    await trimmedTo(leader, "s", 1);
    const owner = () => psqlOk(url, "SELECT split_part(value, ' ', 1) FROM streamld.meta WHERE key LIKE 'retention_leader:%'");
    const first = await owner();
    await startGateway(t, { store: url });
    t.after(drop);

    await psqlOk(url, "REVOKE EXECUTE ON FUNCTION streamld.trim_streams FROM streamld_gateway");
    await fill(leader, "s", 3);

    await trimmedTo(leader, "s", 1);
    assert.notEqual(await owner(), first);
  });

  test("the leader finds the events of other gateways without notifications and regular polls", async (t) => {
    const args = ["--postgres-notify", "off", "--poll-interval", "1m"];
    const leader = await startGateway(t, { args });
    await setRule(leader, "s*", { count: 1 });
    await fill(leader, "s.first", 3);
    await trimmedTo(leader, "s.first", 1);
    const other = await startGateway(t, { store: leader.store, args });

    await fill(other, "s.second", 3);

    await within(trimmedTo(other, "s.second", 1), "the trim", 30);
  });

  test("the rules in a gateway's settings apply although another gateway was there first", async (t) => {
    const first = await startGateway(t);
    await setRule(first, "s.*", { count: 3 });
    await fill(first, "s.own", 5);
    await trimmedTo(first, "s.own", 3);

    await startGateway(t, { store: first.store, args: ["--retention", "s.own?count=1"] });

    await trimmedTo(first, "s.own", 1);
  });
});
