// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// `streamld capture --where` publishes only the rows that meet its conditions, until an explicit option widens them.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, readAll } from "../../support/http.mjs";
import { psql, usesPostgres } from "../../support/postgres.mjs";
import { readSample } from "../../support/releases.mjs";
import { exportOf } from "../../support/transfer.mjs";

const columns = "id integer PRIMARY KEY, tenant text, title text, private boolean, deleted_at text";
const transaction = (statements) => `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${statements}; COMMIT`;
const create = (table) => `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES
  (1, 'a', 'one', false, NULL), (2, 'a', 'secret', true, NULL), (3, 'a', 'secret', false, 'today'), (4, 'a', 'four', false, NULL)`;
const where = ["--where", "private=false", "--where", "deleted_at=null"];

function toolsOf(gateway) {
  const tools = captureTools(gateway);
  return {
    ...tools,
    async captured(table, ...options) {
      await tools.sql(create(table));
      return tools.capture(table, "--columns", "id,title", ...where, ...options);
    },
    /** The keys of a stream's events, with a minus for a tombstone. */
    async history(stream) {
      await call(gateway, "GET", at(stream, "?sync=true"));
      return (await readAll(gateway, stream)).map(({ key, deleted }) => (deleted ? `-${key}` : key)).join(" ");
    },
    assertNoSecret: async () => assert.doesNotMatch(await exportOf(gateway.store), /secret/),
  };
}

describe("conditions", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "100ms", "--capture-repair", "off"] });
  const { sql, attempt, capture, captured, history, liveTable, assertNoSecret } = toolsOf(gateway);

  const variants = [
    ["plain", "plain", "plain"],
    ["routed", "routed.{tenant}", "routed.a"],
    // A child table gives it row triggers.
    ...(usesPostgres ? [["rowwise", "rowwise", "rowwise", "CREATE TABLE rowwise_child () INHERITS (rowwise)"]] : []),
  ];
  for (const [table, name, stream, setup] of variants)
    test(`only matching rows cause events: ${table}`, async () => {
      const { stdout } = await captured(table, "--stream", name);
      assert.match(stdout, /\(2 rows\).*Only rows with: +deleted_at=null, private=false\n/s);
      if (setup) await sql(setup).then(() => capture(table));
      const hide = usesPostgres
        ? "INSERT INTO # (id) VALUES (5) ON CONFLICT (id) DO UPDATE SET private = true, title = 'secret'"
        : "REPLACE INTO # VALUES (5, 'a', 'secret', true, NULL)";
      const statements = `
        INSERT INTO # VALUES (5, 'a', 'five', false, NULL), (6, 'a', 'secret', NULL, NULL);
        UPDATE # SET title = 'secret too' WHERE id = 2; UPDATE # SET id = 7 WHERE id = 6; DELETE FROM # WHERE id = 7;
        UPDATE # SET deleted_at = NULL, title = 'three' WHERE id = 3;
        UPDATE # SET private = (id = 4), title = CASE id WHEN 4 THEN 'secret' ELSE 'One' END WHERE id IN (1, 4);
        ${hide}; DELETE FROM # WHERE id = 4`;
      await sql(statements.replaceAll("#", table));
      await capture(table);
      assert.equal(await history(stream), "1 4 5 3 1 -4 -5");
    });

  if (usesPostgres)
    test("a row trigger keeps a condition on a text after its column is renamed", async () => {
      await sql(`${create("dynamic")}; CREATE TABLE dynamic_child () INHERITS (dynamic)`);
      await capture("dynamic", "--where", "title=one", "--columns", "*");
      await sql("ALTER TABLE dynamic RENAME title TO name; INSERT INTO dynamic (id, name) VALUES (5, 'one'), (6, 'secret')");
      assert.equal(await history("dynamic"), "1 5");
    });

  if (usesPostgres)
    test("a write after their column is dropped publishes nothing, and gets no warning", async () => {
      await captured("dropped");
      const { stderr } = await psql(gateway.store, "ALTER TABLE dropped DROP private; UPDATE dropped SET title = 'secret'");
      assert.deepEqual([stderr, await history("dropped")], ["", "1 4"]);
    });

  test("a row that another trigger hides within the statement ends as a tombstone", async () => {
    await captured("nested");
    const [condition, hide] = ["NEW.title = 'flagged'", "UPDATE nested SET private = true, title = 'secret' WHERE id = NEW.id"];
    await sql(
      usesPostgres
        ? `CREATE FUNCTION hide() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${hide}; RETURN NULL; END $$;
           CREATE TRIGGER hide AFTER UPDATE ON nested FOR EACH ROW WHEN (${condition}) EXECUTE FUNCTION hide()`
        : `CREATE TRIGGER hide AFTER UPDATE ON nested WHEN ${condition} BEGIN ${hide}; END`,
    );
    await sql("UPDATE nested SET title = 'flagged' WHERE id = 1");
    assert.equal(await history("nested"), "1 4 -1");
  });

  test("a value matches numbers by value and texts byte for byte, and stays text", async () => {
    const text = `it's {a} $$ %s \\ é=`;
    await sql(`CREATE TABLE typed (id integer PRIMARY KEY, price numeric, flag smallint, "a b" text)`);
    await capture("typed", "--columns", "*", "--where", "PRICE = 1.5", "--where", "flag=TRUE", "--where", `a b=${text}`);
    const literal = `'${text.replace("'", "''")}'`;
    await sql(`INSERT INTO typed VALUES (1, 1.50, 1, ${literal}), (2, 15, 1, ${literal}), (3, 1.5, 0, ${literal}), (4, 1.5, 1, upper(${literal}))`);
    await capture("typed");
    assert.equal(await history("typed"), "1");
    assert.match((await capture("typed", "--where", "flag=7")).stderr, /no longer need price=1.5.*no row of the table meets the conditions/s);
  });

  test("an invalid condition is refused, and changes nothing", async () => {
    await sql(create("invalid"));
    const refusals = {
      "only test equality": ["id>1", "id>=1", "id!=1", "id<>1", "id==1", "deleted_at IS NULL", "=1", ""],
      "no column named 'absent'": ["absent=1"],
      "without quotes": ["title='one'"],
      "two values": ["id=2"],
      ...(usesPostgres && { "has the type boolean": ["private=maybe"] }),
    };
    for (const [cause, conditions] of Object.entries(refusals))
      for (const condition of conditions)
        assert.match((await attempt("invalid", "--columns", "*", "--where", "id=1", "--where", condition)).stderr, new RegExp(cause), condition);
    assert.equal((await call(gateway, "GET", at("invalid"))).status, 404);
  });

  test("they outlast other options, a removal, a rebuild and a rename", async () => {
    await captured("kept");
    await capture("kept", "--columns", "*");
    await capture("kept", "--remove");
    await sql(rebuild("kept", columns));
    assert.match((await capture("kept")).stdout, /\(2 rows\)/);
    await sql(`ALTER TABLE kept RENAME TO other; ${rebuild("other", columns)}`);
    assert.match((await attempt("other", "--columns", "id")).stderr, /the capture 'kept'.*--where/);
    assert.match((await capture("other", "--stream", "kept")).stdout, /\(2 rows\)/);
    assert.match((await capture("other", "--columns", "id", "--where", "*")).stdout, /\(4 rows\)/);
  });

  test("a lost column needs --where, even with --columns", async () => {
    await captured("lost");
    await sql("ALTER TABLE lost RENAME private TO was_private; ALTER TABLE lost ADD private boolean DEFAULT false");
    await sql("UPDATE lost SET title = title || '!'");
    assert.match((await attempt("lost", "--columns", "id,title")).stderr, /'private'.*--where deleted_at=null --where private=false/);
    await capture("lost", "--where", "was_private=false", "--where", "deleted_at=null");
    assert.deepEqual(Object.keys(await liveTable("lost")), ["1", "4"]);
  });

  test("a script without --where carries them, and cannot widen later ones", async () => {
    await sql(`${create("scripted")}; UPDATE scripted SET title = 'public'`);
    const print = async (...options) => transaction((await capture("scripted", "--print", ...options)).stdout);
    const [wide, explicit] = [await print("--columns", "*"), await print("--columns", "*", "--where", "private=false")];
    await sql(wide);
    await capture("scripted", ...where, "--keep-history");
    for (const script of [wide, explicit]) await assert.rejects(sql(script), /again with --where/);
    const remembered = await print();
    await sql(remembered);
    assert.deepEqual(Object.keys(await liveTable("scripted")), ["1", "4"]);
    const replace = "ALTER TABLE scripted RENAME private TO old; ALTER TABLE scripted ADD private boolean DEFAULT false;";
    await assert.rejects(sql(remembered.replace(";", `; ${replace}`)), /again with --where/);
    await sql(await print("--where", "private=false"));
    assert.deepEqual(Object.keys(await liveTable("scripted")), ["1", "3", "4"]);
  });

  test("no row that failed them was published in any of these cases", assertNoSecret);
});

describe("conditions and a gateway", { concurrency: true }, () => {
  test("a rebuild keeps them, and needs an operator only if their column is missing", async (t) => {
    const { sql, captured, history, repaired, declined, assertNoSecret } = toolsOf(await startGateway(t));
    for (const table of ["rebuilt", "unfiltered", "missing"]) await captured(table);
    await sql(
      transaction(`${rebuild("rebuilt", columns)} INSERT INTO rebuilt VALUES (5, 'a', 'five', false, NULL), (6, 'a', 'secret', true, NULL);
        DELETE FROM unfiltered WHERE id IN (2, 3); ${rebuild("unfiltered", columns)} INSERT INTO unfiltered VALUES (2, 'a', 'two', false, NULL);
        ${rebuild("missing", columns.replace("private", "internal"))} SELECT 1`),
    );
    await repaired("rebuilt");
    assert.equal(await history("rebuilt"), "1 4 5");
    await repaired("unfiltered");
    assert.equal(await history("unfiltered"), "1 4 2");
    await declined("missing", "'private'");
    await assertNoSecret();
  });

  if (usesPostgres)
    test("a condition that its column's type no longer allows leaves the rows in a stale stream", async (t) => {
      const { sql, capture, captured, history, repaired, declined } = toolsOf(await startGateway(t));
      await sql(`CREATE TYPE state AS ENUM ('draft', 'public'); CREATE TABLE posts (id integer PRIMARY KEY, state state);
        INSERT INTO posts VALUES (1, 'public'), (2, 'draft')`);
      await capture("posts", "--where", "state=public", "--columns", "*");
      await captured("dated");
      await captured("counted");
      await sql(`ALTER TYPE state RENAME VALUE 'public' TO 'visible'; ALTER TABLE dated ALTER private TYPE date USING NULL;
        ALTER TABLE counted ALTER private TYPE integer USING private::integer`);

      await declined("posts", "state=public is no longer valid");
      await declined("dated", "private=false is no longer valid");
      await repaired("counted");
      await assert.rejects(capture("posts", "--columns", "*"), /no longer valid/);
      assert.deepEqual(await Promise.all(["posts", "dated", "counted"].map(history)), ["1", "1 4", "1 4"]);
      assert.match((await capture("posts", "--where", "state=visible")).stdout, /\(1 row\)/);
    });

  test("a script of an earlier release fails, and the capture keeps working", async (t) => {
    const { sql, capture, history, assertNoSecret } = toolsOf(await startGateway(t));
    const script = (name) => readSample("eeaf5099", `scripts/${usesPostgres ? "postgres" : "sqlite"}-${name}.sql`);
    await sql(`${readSample("eeaf5099", "tables.sql")}; DELETE FROM ticket`);
    await capture("ticket", "--stream", "ticket.{tenant}", "--columns", "id,title", "--where", "title=open");
    const insert = (id, title) => sql(`INSERT INTO ticket (id, tenant, title) VALUES (${id}, 'a', '${title}')`);

    await assert.rejects(sql(transaction(script("tickets"))), /again with --where/);
    if (!usesPostgres) await assert.rejects(sql(script("tickets")), /again with --where/);
    await sql(transaction(script("articles")));
    await insert(1, "open");
    await insert(2, "secret");
    if (usesPostgres) await sql(`\\set ON_ERROR_STOP off\n${script("tickets")}`);
    assert.equal(await history("ticket.a"), "1");

    await sql(transaction(script("tickets-remove")));
    await assert.rejects(sql(transaction(script("tickets"))), /again with --where/);
    assert.match((await capture("ticket")).stdout, /Only rows with: +title=open/);
    await assertNoSecret();
  });
});
