// engines: sqlite postgres
// builds: broad asan
//
// `streamld capture` with a template, which gives each tenant its own stream.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { usesPostgres, withSql } from "../../support/postgres.mjs";
import { deleteStream, ruleOf, setRule } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

const columns = "id integer PRIMARY KEY, tenant text, note text";
const transaction = (statements) => `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${statements}; COMMIT`;
const create = (table) => `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'a', ''), (2, 'b', ''), (3, 'c', '')`;

function toolsOf(gateway) {
  const tools = captureTools(gateway);
  const sync = (stream) => call(gateway, "GET", at(stream, "?sync=true"));
  return {
    ...tools,
    sync,
    async captured(table, selection) {
      await tools.sql(create(table));
      return tools.capture(table, "--stream", `${table}.{tenant}`, "--columns", selection);
    },
    /** The keys of a stream's events, with a minus for a tombstone. */
    async history(stream) {
      if ((await sync(stream)).status === 404) return undefined;
      return (await readAll(gateway, stream)).map(({ key, deleted }) => (deleted ? `-${key}` : key)).join(" ");
    },
  };
}

describe("a template", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "100ms", "--capture-repair", "off"] });
  const { sql, attempt, capture, captured, history, problems, sync } = toolsOf(gateway);

  test("routes each row by a column, which need not be published", async () => {
    const { stdout } = await captured("orders", "id,note");
    assert.match(stdout, /streams orders.{tenant} \(3 rows\).*Subscribers see: id, note, tenant \(in the stream's name\)\n/s);
    await sql(`UPDATE orders SET tenant = 'b' WHERE id = 1; UPDATE orders SET tenant = NULL WHERE id = 2;
      UPDATE orders SET tenant = '' WHERE id = 2; UPDATE orders SET tenant = 'd', id = 4 WHERE id = 2; DELETE FROM orders WHERE id = 3`);
    await capture("orders");

    const histories = await Promise.all(["a", "b", "c", "d", "", "{tenant}"].map((tenant) => history(`orders.${tenant}`)));
    assert.deepEqual(histories, ["1 -1", "2 1 -2", "3 -3", "4", undefined, undefined]);
    assert.deepEqual(tableFrom(await readAll(gateway, "orders.b")), { 1: { id: 1, note: "" } });
    const { prefix, age, keepLatest } = await ruleOf(gateway, "orders.a");
    assert.deepEqual([prefix, age, keepLatest], ["orders.", 86400, true]);
    assert.equal(await problems("orders.{tenant}"), "");
  });

  test("encodes values as a grant does, compares their bytes, and reports an invalid name", async () => {
    // A server without ICU has no collation that ignores case.
    if (usesPostgres)
      await sql(`DO $$ BEGIN CREATE COLLATION nocase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
        EXCEPTION WHEN feature_not_supported THEN CREATE COLLATION nocase FROM "POSIX"; END $$`);
    await sql(`CREATE TABLE names (id text, tenant text COLLATE nocase, PRIMARY KEY (id)); INSERT INTO names VALUES ('1', 'é%*/.x'), ('2', 'a\tb')`);
    assert.match(
      (await capture("names", "--stream", "n/{TENANT}", "--columns", "*")).stderr,
      /1 change was not published because a row's stream name/,
    );
    await sql(`INSERT INTO names VALUES ('3', 'é%*/.x'), ('4', 'a'), ('5', '${"*".repeat(171)}'), ('', 'a'), ('6', '{TENANT}');
      UPDATE names SET tenant = 'A' WHERE id = '4'; UPDATE names SET tenant = 'A' || ${usesPostgres ? "chr(1)" : "char(0)"} WHERE id = '4'`);

    assert.deepEqual(await Promise.all(["n/é%25%2A%2F.x", "n/a", "n/A", "n/{TENANT}"].map(history)), ["1 3", "4 -4", "4 -4", "6"]);
    assert.equal((await call(gateway, "GET", "/streams?prefix=n/")).json.streams.length, 4);
    assert.equal(await problems("n/{TENANT}"), "invalid-key\ninvalid-stream");
  });

  test("follows a row that another trigger moves again", async () => {
    await captured("nested", "*");
    const [condition, move] = ["NEW.tenant = 'b'", "UPDATE nested SET tenant = 'c' WHERE id = NEW.id"];
    await sql(
      usesPostgres
        ? `CREATE FUNCTION move() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${move}; RETURN NULL; END $$;
           CREATE TRIGGER move AFTER UPDATE ON nested FOR EACH ROW WHEN (${condition}) EXECUTE FUNCTION move()`
        : `CREATE TRIGGER move AFTER UPDATE ON nested WHEN ${condition} BEGIN ${move}; END`,
    );
    await sql("UPDATE nested SET tenant = 'b' WHERE id = 1");
    assert.deepEqual(await Promise.all(["nested.a", "nested.b", "nested.c"].map(history)), ["1 -1", "2 -1", "3 1"]);
  });

  test("keeps following its column if another column takes the name", async () => {
    await captured("swapped", "id");
    await sql(`ALTER TABLE swapped RENAME tenant TO org; ALTER TABLE swapped RENAME note TO tenant; INSERT INTO swapped VALUES (4, 'a', 'b')`);
    assert.deepEqual(await Promise.all(["swapped.a", "swapped.b"].map(history)), ["1 4", "2"]);
    assert.match(await problems("swapped.{tenant}"), /columns-changed/);

    await capture("swapped", "--remove");
    assert.match((await attempt("swapped", "--stream", "swapped.{org}")).stderr, /a new capture needs --columns/);
    await capture("swapped", "--stream", "swapped.{org}", "--columns", "id");
    assert.equal(await history("swapped.a"), "1 4");
  });

  test("works in a printed script, which repeats the checks of the command", async () => {
    await sql(create("printed"));
    const print = async (...options) => transaction((await capture("printed", "--print", "--stream", ...options)).stdout);
    const [up, down, inner] = [await print("p.{id}", "--columns", "*"), await print("p.{id}", "--remove"), await print("p.9", "--columns", "*")];
    await publish(gateway, "p.x", 1);
    await assert.rejects(sql(up), /the prefix already has streams/);
    await deleteStream(gateway, "p.x");

    await sql(up);
    await assert.rejects(sql(inner), /overlaps another one/);
    await sql(`${down}; UPDATE printed SET id = 4 WHERE id = 1; ${up}`);
    assert.deepEqual(await Promise.all(["p.1", "p.2", "p.4"].map(history)), ["1 -1", "2", "4"]);
  });

  test("is refused if it is malformed, or if its streams have another use", async () => {
    await captured("owner", "*");
    await capture("owner", "--stream", "plain.all", "--columns", "*");
    await publish(gateway, "used.1", 1);
    const refusals = {
      "is not valid": ["{id}", "x{id}", "x.{id}.y", "x.{id}.{id}", "x.{id", "x%{id}"],
      "no column named": ["x.{absent}"],
      overlaps: ["owner.a", "owner.{id}", "owner.a.{id}", "plain.{id}"],
      "already has streams": ["used.{id}"],
    };
    for (const [cause, names] of Object.entries(refusals))
      for (const name of names) assert.match((await attempt("owner", "--stream", name, "--columns", "*")).stderr, new RegExp(cause), name);
  });

  test("shows staleness to its tenants, and problems only to a reader of all of them", async (t) => {
    const grants = { tenant: { subscribe: ["t.a", "t.c*", "t.{tenant}"] }, guest: { subscribe: ["other.*"] } };
    const closed = await startClosedGateway(t, grants, ["--poll-interval", "50ms"]);
    const tools = toolsOf(closed);
    await tools.captured("t", "*");
    await tools.sql("DROP TABLE t");
    await until(async () => (await streamInfo(closed, "t.a")).stale, "the stale state");

    const get = (role, path) => call(closed, "GET", path, { headers: { ...as(role), accept: "application/json" } });
    const firstEvent = (role) => withSse(closed, "/events?match=*&safe=true", { headers: as(role) }, async (reader) => (await reader.next()).event);
    assert.deepEqual([await firstEvent("tenant"), await firstEvent("guest")], ["staleness", "position"]);
    assert.deepEqual(Object.keys(tableFrom((await get("tenant", "/events?match=t.*&from=latest")).json.events)), ["1", "3"]);
    assert.match((await get("tester", "/streamld/status")).text, /t\.{tenant}/);
    assert.doesNotMatch((await get("tenant", "/streamld/status")).text, /t\.{tenant}/);
  });

  if (!usesPostgres) return;

  test("publishes to other tenants while a stream is locked or being created, and sync waits for it", async () => {
    await captured("locked", "*");
    await withSql(gateway.store, async (holder) => {
      await holder.run("BEGIN; SELECT streamld.lock_stream('locked.a'), streamld.lock_or_create('locked.aa')");
      await sql(`INSERT INTO locked SELECT generate_series(10, 1100), 'a'; INSERT INTO locked VALUES (4, 'aa');
        BEGIN ISOLATION LEVEL REPEATABLE READ; TRUNCATE locked; INSERT INTO locked VALUES (5, 'b'), (6, 'a'); COMMIT`);
      assert.equal(await history("locked.b"), "2 -2 5");
      assertProblem(await sync("locked.a"), 503, "store-unavailable");
      await holder.run("ROLLBACK");
    });
    assert.equal(await history("locked.aa"), "4 -4");
    assert.equal((await sync("locked.a")).json.head, 2 * 1092 + 1);
  });

  test("captures a table that is partitioned by tenant", async () => {
    await sql(`CREATE TABLE parts (tenant int, id int, PRIMARY KEY (tenant, id)) PARTITION BY LIST (tenant);
      CREATE TABLE one PARTITION OF parts FOR VALUES IN (1); CREATE TABLE rest PARTITION OF parts DEFAULT`);
    await capture("parts", "--stream", "parts.{tenant}", "--columns", "*");
    await sql("INSERT INTO parts VALUES (1, 1), (2, 2); UPDATE parts SET tenant = tenant + 1; INSERT INTO one VALUES (1, 3); TRUNCATE one");
    assert.deepEqual(await Promise.all(["parts.1", "parts.3"].map(history)), ["[1,1] -[1,1] [1,3] -[1,3]", "[3,2]"]);
  });
});

describe("the repair of a template", { concurrency: true }, () => {
  const gateway = sharedGateway();
  const { sql, captured, history, problems, logged, repaired } = toolsOf(gateway);

  test("restores a deleted stream that had rows, and skips a closed one", async () => {
    await captured("ended", "*");
    await sql("INSERT INTO ended VALUES (4, 'a', ''); DELETE FROM ended WHERE tenant = 'c'");
    assert.deepEqual(await Promise.all(["ended.a", "ended.c"].map(history)), ["1 4", "3 -3"]);
    await deleteStream(gateway, "ended.c");
    assert.equal(await problems("ended.{tenant}"), "");
    await sql(
      `${usesPostgres ? "SELECT streamld.close" : "INSERT INTO streamld_close VALUES "}('ended.b'); UPDATE ended SET note = 'x' WHERE id = 2`,
    );
    await logged(/'ended.{tenant}' is live, but .*a tenant's stream is closed/);

    await deleteStream(gateway, "ended.a");
    await logged(/'ended.{tenant}' may differ from its table: the stream was deleted/);
    await repaired("ended.{tenant}", "ended.a");
    assert.deepEqual(await Promise.all(["ended.a", "ended.c"].map(history)), ["1 4", undefined]);
  });

  test("declines if a rebuild has given the tenant's name to another column", async () => {
    await captured("swapped", "*");
    await sql(transaction(rebuild("swapped", columns, "SELECT id, 'a', tenant FROM swapped")));
    await logged(/'swapped.{tenant}' is not repaired automatically: .*2 of 3 published rows would change their tenant.*another prefix/);
    assert.equal(await history("swapped.a"), "1");
  });

  if (!usesPostgres)
    test("stops the triggers that such a rebuild has restored", async () => {
      await captured("restored", "*");
      const triggers = await sql("SELECT sql || ';' FROM sqlite_master WHERE type = 'trigger' AND tbl_name = 'restored'");
      await sql(transaction(`${rebuild("restored", columns, "SELECT id, 'a', note FROM restored")} ${triggers}`));
      await logged(/'restored.{tenant}' is not repaired automatically/);
      await sql("UPDATE restored SET note = 'changed' WHERE id = 2");
      assert.equal(await history("restored.a"), "1");
    });

  test("restores a tenant's trimmed rows, even under a rule without keepLatest", async () => {
    await captured("trimmed", "*");
    assert.equal((await call(gateway, "DELETE", at("trimmed.b", "/events?through=1&keep-latest=true"))).status, 200);
    assert.equal(await problems("trimmed.{tenant}"), "");
    await setRule(gateway, "trimmed.a", { count: 9 });
    assert.equal((await call(gateway, "DELETE", at("trimmed.a", "/events?through=1"))).status, 200);
    await repaired("trimmed.{tenant}", "trimmed.a");
    assert.equal(await history("trimmed.a"), "1");
  });
});
