// engines: sqlite postgres
// builds: quick asan
//
// `streamld capture`: the behavior that both engines share.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { quoted } from "../../support/process.mjs";
import { generator, seed } from "../../support/random.mjs";
import { deleteStream, setRule } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";

const prefix = usesPostgres ? "streamld." : "streamld_";
const truncate = usesPostgres ? "TRUNCATE" : "DELETE FROM";

describe("capture", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "200ms", "--capture-repair", "off"] });
  const { sql, attempt, capture, drained, events, liveTable, sqlTable, assertEqualTables, logged, problems } = captureTools(gateway);
  const create = (table) => sql(`CREATE TABLE ${table} (id integer PRIMARY KEY, a text, b text); INSERT INTO ${table} VALUES (1, 'a', 'b')`);
  const first = { id: 1, a: "a", b: "b" };

  test("a subscriber gets the existing rows, and then each committed change", async () => {
    await create("orders");
    assert.match((await capture("orders", "--columns", "*")).stdout, /stream orders \(1 row\)\nKey: +id\nSubscribers see: id, a, b\n/);
    assert.equal(await sql(`SELECT age FROM ${prefix}retention WHERE stream = 'orders' AND keep_latest`), "86400");

    await withSse(gateway, at("orders", "/events?from=latest"), {}, async (reader) => {
      await sql(`
        BEGIN; INSERT INTO orders VALUES (9, 'rolled back', NULL); ROLLBACK;
        BEGIN; INSERT INTO orders VALUES (2, 'x', NULL); UPDATE orders SET a = 'y' WHERE id = 2; COMMIT;
        UPDATE orders SET a = a;
        UPDATE orders SET id = 3 WHERE id = 2;
        DELETE FROM orders WHERE id = 1;
        ${truncate} orders`);
      assert.deepEqual(
        (await reader.messages(7)).map(({ frame: { event } }) => `${event.key} ${event.deleted ? "deleted" : event.payload.a}`),
        ["1 a", "2 x", "2 y", "2 deleted", "3 y", "1 deleted", "3 deleted"],
      );
    });
  });

  test("names and values survive the encoding, in the load and in the triggers", async () => {
    const name = `My "t' {key} $$ %s \\`;
    const table = `"${name.replaceAll('"', '""')}"`;
    const text = `"'\\ \\x \n\t\u0001\u001f é😀`;
    const [type, bytes, infinity] = usesPostgres ? ["bytea", "'\\x00ff'", "'-Infinity'"] : ["blob", "x'00ff'", "-9e999"];
    const insert = (n) =>
      `INSERT INTO ${table} VALUES (${n}, 'a"b', ${quoted(text)}, ${bytes}, -9223372036854775808, 0.30000000000000004, ${infinity}, NULL)`;
    await sql(`CREATE TABLE ${table} (n bigint, "order" text, ${table} text, bytes ${type}, low bigint, f float, i float, absent text, PRIMARY KEY ("order", n));
      ${insert("9007199254740991")}`);
    await capture(name, "--columns", "*");
    await sql(insert("9007199254740992"));

    const row = { order: 'a"b', [name]: text, bytes: "00ff", low: "-9223372036854775808", f: 0.1 + 0.2, i: "-Infinity", absent: null };
    assert.deepEqual(await liveTable(name), {
      '["a\\"b",9007199254740991]': { n: 9007199254740991, ...row },
      '["a\\"b","9007199254740992"]': { n: "9007199254740992", ...row },
    });
  });

  test("a second run keeps the stream, the columns and the rule, and publishes nothing", async () => {
    await create("users");
    await capture("users", "--stream", "people", "--columns", "id, A");
    await setRule(gateway, "people", { age: 600, keepLatest: true });
    await sql("UPDATE users SET b = 'secret'");

    assert.match((await capture("users")).stdout, /stream people.*Subscribers see: id, a\nNot published: +b\n/s);
    assert.deepEqual(
      (await events("people")).map(({ payload }) => payload),
      [{ id: 1, a: "a" }],
    );
    assert.equal(await sql(`SELECT age FROM ${prefix}retention WHERE stream = 'people'`), "600");
    await capture("users", "--stream", "People", "--columns", "*");
    assert.match((await attempt("users", "--remove")).stderr, /choose one with --stream/);
  });

  test("printed SQL installs and removes a capture, and a later run repairs the stream", async () => {
    await create("printed");
    const [up, down] = [await capture("printed", "--print", "--columns", "*"), await capture("printed", "--print", "--remove")];
    assert.equal((await call(gateway, "GET", at("printed"))).status, 404);

    await sql(
      `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${up.stdout} INSERT INTO printed (id) VALUES (2); ${down.stdout} COMMIT; UPDATE printed SET id = 3 WHERE id = 2`,
    );
    assert.deepEqual(Object.keys(await liveTable("printed")), ["1", "2"]);
    await capture("printed");
    await capture("printed", "--remove");
    await sql("DELETE FROM printed");
    assert.deepEqual(
      (await events("printed")).map(({ key, deleted }) => (deleted ? -key : +key)),
      [1, 2, -2, 3],
    );
  });

  test("printed SQL can remove a capture that never existed, and drop a column before a new one", async (t) => {
    const tools = captureTools(await startGateway(t));
    await tools.sql("CREATE TABLE t (id integer PRIMARY KEY, a text, b text)");
    const [down, up] = [await tools.capture("t", "--print", "--remove"), await tools.capture("t", "--print", "--columns", "id")];
    await tools.sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${down.stdout} ALTER TABLE t DROP b; ${up.stdout} COMMIT`);
    await tools.sql(rebuild("t", "id integer PRIMARY KEY, a text"));
    assert.match((await tools.capture("t")).stdout, /Not published: +a\n/);
  });

  test("printed SQL names a column exactly, and the script that removes a capture is short", async () => {
    const column = "שם\u200f";
    await sql(`CREATE TABLE marked (id integer PRIMARY KEY, "${column}" text); INSERT INTO marked VALUES (1, 'x')`);
    await sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${(await capture("marked", "--print", "--columns", "*")).stdout} COMMIT`);
    assert.deepEqual(await liveTable("marked"), { 1: { id: 1, [column]: "x" } });
    assert.ok((await capture("marked", "--print", "--remove")).stdout.split("\n").length < 100);
  });

  test("printed SQL refuses a store in another format", async () => {
    await create("future");
    const { stdout } = await capture("future", "--print", "--columns", "*");
    await assert.rejects(sql(`BEGIN; UPDATE ${prefix}meta SET value = '3' WHERE key = 'schema_version'; ${stdout}`), /requires a store in format 2/);
  });

  test("a row that cannot be published is removed and reported, and the write succeeds", async () => {
    await sql("CREATE TABLE big (id text PRIMARY KEY, a text); INSERT INTO big VALUES ('k', 'small'), ('', 'no key')");
    assert.match((await capture("big", "--columns", "*")).stderr, /1 change was not published because a primary key/);
    await sql(`UPDATE big SET a = ${usesPostgres ? "repeat('x', 16777210)" : "hex(zeroblob(8388700))"} WHERE id = 'k';
      INSERT INTO big VALUES ('${"k".repeat(513)}', ''), ('a\tb', ''), ('\u0085', ''), ('é', '')`);

    assert.deepEqual(Object.keys(await liveTable("big")), ["é"]);
    await logged(/'big'.*larger than 16 MiB.*last key: 'k'/);
    assert.equal(
      await sql(`SELECT problem, changes FROM ${prefix}capture_problems WHERE stream = 'big' ORDER BY 1`),
      "invalid-key|4\nrow-too-large|1",
    );
  });

  test("a closed or deleted stream is reported, and the write succeeds", async () => {
    await create("ended");
    await capture("ended", "--columns", "*");
    await sql(`${usesPostgres ? "SELECT streamld.close" : "INSERT INTO streamld_close VALUES "}('ended'); UPDATE ended SET a = 'late'`);
    await logged(/'ended'.*1 change was not published because the stream is closed/);
    assert.match((await attempt("ended")).stderr, /is closed; delete it/);

    await deleteStream(gateway, "ended");
    await sql("INSERT INTO ended (id) VALUES (2)");
    await drained("ended");
    await logged(/'ended'.*the stream was deleted/);
    assert.match((await capture("ended")).stdout, /2 rows.*Resolved: .*closed/s);
    assert.equal(tableFrom((await call(gateway, "GET", at("ended", "/events?from=latest"))).json.events)[1].a, "late");
  });

  test("after ALTER TABLE, changes are published, but a new column only if --columns names it", async () => {
    await create("altered");
    await capture("altered", "--columns", "*");
    await sql("ALTER TABLE altered ADD c text; ALTER TABLE altered RENAME TO renamed; UPDATE renamed SET a = 'x', c = 'c'");
    assert.deepEqual(await liveTable("altered"), { 1: { ...first, a: "x" } });
    await logged(/'altered'.*definition has changed/);
    assert.match((await capture("renamed")).stdout, /Subscribers see: id, a, b\nNot published: +c\n/);

    assert.match((await capture("renamed", "--columns", "a,c")).stdout, /Subscribers see: a, c, id \(in the event's key\)\n/);
    await sql("ALTER TABLE renamed DROP b; ALTER TABLE renamed RENAME id TO n; UPDATE renamed SET n = 2");
    assert.deepEqual(await liveTable("altered"), { 2: { a: "x", c: "c" } });

    await sql("DROP TABLE renamed");
    await logged(/'altered'.*triggers were dropped/);
    await capture("renamed", "--remove");
    assert.equal(await sql(`SELECT count(*) FROM ${prefix}capture_problems WHERE stream = 'altered'`), "0");
  });

  test("a table that was renamed and replaced is reported, and the command chooses which one the stream follows", async () => {
    for (const [table, followed] of [
      ["swapped", "swapped"],
      ["archived", "archived_old"],
    ]) {
      await create(table);
      await capture(table, "--columns", "*");
      await sql(`ALTER TABLE ${table} RENAME TO ${table}_old; CREATE TABLE ${table} (id integer PRIMARY KEY); INSERT INTO ${table} VALUES (2)`);
      assert.match(await problems(table), /table-replaced/);
      await capture(followed);
      await sql(`INSERT INTO ${table} VALUES (3); INSERT INTO ${table}_old (id) VALUES (4)`);
      assert.deepEqual(await liveTable(table), await sqlTable(followed));
      assert.equal(await problems(table), "");
    }
  });

  test("the stream has the final row if an earlier trigger changes it again", async () => {
    await create("nested");
    await capture("nested", "--columns", "*");
    const trigger = (event, condition, body) =>
      usesPostgres
        ? `CREATE FUNCTION on_${event}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NULL; END $$;
           CREATE TRIGGER on_${event} AFTER ${event} ON nested FOR EACH ROW WHEN (${condition}) EXECUTE FUNCTION on_${event}();`
        : `CREATE TRIGGER on_${event} AFTER ${event} ON nested WHEN ${condition} BEGIN ${body}; END;`;
    await sql(`
      ${trigger("insert", "NEW.a = 'new'", "UPDATE nested SET b = 'stamped' WHERE id = NEW.id")}
      ${trigger("update", "NEW.a = 'done'", "DELETE FROM nested WHERE id = NEW.id")}
      ${trigger("delete", "OLD.id = 1", "INSERT INTO nested VALUES (1, 'back', NULL)")}
      INSERT INTO nested (id, a) VALUES (2, 'new'), (3, 'new'); UPDATE nested SET a = 'done' WHERE id = 3; DELETE FROM nested WHERE id = 1`);
    assert.deepEqual(await liveTable("nested"), { 1: { id: 1, a: "back", b: null }, 2: { id: 2, a: "new", b: "stamped" } });
  });

  test(`the live table equals the table after random statements (seed ${seed})`, async () => {
    await sql(`CREATE TABLE mixed (id integer PRIMARY KEY, u integer ${usesPostgres ? "" : "UNIQUE"}, v integer)`);
    await capture("mixed", "--columns", "*");
    const random = generator();
    const n = () => random.between(1, 25);
    const rows = () => `(${n()}, ${n()}, ${n()}), (${n() + 25}, ${n()}, NULL)`;
    const statements = [
      () => `INSERT INTO mixed VALUES ${rows()} ON CONFLICT DO NOTHING`,
      () => `INSERT INTO mixed VALUES ${rows()} ON CONFLICT ${usesPostgres ? "(id)" : ""} DO UPDATE SET v = excluded.v`,
      () => `UPDATE mixed SET v = ${n()} WHERE id % 7 = ${n() % 7}`,
      (id = n()) => `UPDATE mixed SET id = ${id} WHERE id = ${n()} AND NOT EXISTS (SELECT 1 FROM mixed WHERE id = ${id})`,
      () => (random.chance(0.1) ? `${truncate} mixed` : `DELETE FROM mixed WHERE u % 9 = ${n() % 9}`),
      () => `SAVEPOINT s; ${statement()}; ROLLBACK TO s; RELEASE s`,
    ];
    if (!usesPostgres)
      statements.push(
        () => `REPLACE INTO mixed VALUES ${rows()}`,
        () => `UPDATE OR ${random.chance(0.7) ? "REPLACE" : "IGNORE"} mixed SET id = id + 1, u = u + 1 WHERE id % 3 = ${n() % 3}`,
        () => `PRAGMA recursive_triggers = ${n() % 2}`,
      );
    const statement = () => statements[random.between(0, statements.length - 1)]();
    for (let round = 0; round < 4; round += 1) {
      const script = Array.from({ length: 60 }, statement).join(";\n");
      await sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${script}; COMMIT`);
      await assertEqualTables("mixed", script);
    }
  });

  test("a refusal names its cause", async () => {
    await create("taken");
    await sql("CREATE TABLE keyless (a text); CREATE VIEW seen AS SELECT 1 AS id");
    await publish(gateway, "taken", 1);
    await setRule(gateway, "taken", { age: 600, keepLatest: true });
    for (const [args, cause] of [
      [[], /the table is missing/],
      [["absent"], /no table named 'absent'/],
      [["keyless"], /no primary key/],
      [["seen"], /not an ordinary/],
      [[`${prefix}event`], /not an ordinary/],
      [["taken"], /already has events/],
      [["taken", "--stream", "taken"], /a new capture needs --columns/],
      [["taken", "--columns", "id,c"], /no column named 'c'.*id, a, b/],
      [["taken", "--stream", "orders"], /already captures the table .*orders/],
      [["taken", "--stream", ".."], /stream name/],
      [["taken", "--remove"], /no such capture/],
    ]) {
      const { code, stderr } = await attempt(...args);
      assert.notEqual(code, 0);
      assert.match(stderr, cause);
    }
  });

  test("the maintenance commands accept a store with captures", async () => {
    for (const command of ["verify", "migrate", "export"]) {
      const { code, stdout, stderr } = await runToEnd([command, gateway.store]);
      assert.equal(code, 0, stdout + stderr);
    }
  });
});
