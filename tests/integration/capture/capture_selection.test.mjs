// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// A capture publishes only the columns and rows that somebody has chosen, and an earlier script does not undo a later choice.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { readSample } from "../../support/releases.mjs";

const args = ["--capture-repair", "off"];
const columns = "id integer PRIMARY KEY, name text, email text";
const create = (table) => `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'ann', 'mail')`;
const transaction = (statements) => `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${statements}; COMMIT`;
const [narrow, wide] = [{ 1: { id: 1, name: "ann" } }, { 1: { id: 1, name: "ann", email: "mail" } }];

describe("the selection of a capture", () => {
  const gateway = sharedGateway({ args });
  const { sql, attempt, capture, dump, liveTable, problems } = captureTools(gateway);
  const print = async (...options) => (await capture(...options, "--print")).stdout;

  async function assertRefused(options, reason) {
    const { code, stdout, stderr } = await attempt(...options);
    assert.deepEqual([code, stdout], [1, ""], stderr);
    assert.match(stderr, reason);
  }

  test("a new capture needs --columns, and the error lists them", async () => {
    await sql(create("fresh"));
    const reason = /needs --columns.* id,name,email, or all of them with --columns '\*'/;

    for (const options of [[], ["--print"], ["--stream", "fresh.{name}"]]) await assertRefused(["fresh", ...options], reason);

    assert.deepEqual((await call(gateway, "GET", "/streams?prefix=fresh")).json.streams, []);
    await capture("fresh", "--columns", "id");
    await assertRefused(["fresh", "--stream", "second"], reason);
  });

  test("'*' means the present columns, also for a repeated command, a script and a removed capture", async () => {
    await sql("CREATE TABLE grown (id integer PRIMARY KEY, name text); INSERT INTO grown VALUES (1, 'ann')");
    await capture("grown", "--columns", "*");
    await sql("ALTER TABLE grown ADD email text; UPDATE grown SET email = 'mail'");

    assert.match((await capture("grown")).stdout, /Subscribers see: id, name\nNot published: +email\n/);
    await sql(await print("grown"));
    await capture("grown", "--remove");
    await sql(rebuild("grown", columns));
    await capture("grown");

    assert.deepEqual([await liveTable("grown"), await problems("grown")], [narrow, ""]);
    await capture("grown", "--columns", "*");
    assert.deepEqual(await liveTable("grown"), wide);
  });

  test("a column that was added after '*' does not take the place of a published one", async () => {
    await sql(create("masked"));
    await capture("masked", "--columns", "*");
    await sql("ALTER TABLE masked ADD added text DEFAULT 'secret'");
    await capture("masked");
    await sql("ALTER TABLE masked RENAME name TO former; ALTER TABLE masked RENAME added TO name");

    await assertRefused(["masked"], /has taken the published name 'name'.*--columns id,name,email/);
  });

  test("a second stream needs --where if another capture of the table has conditions", async () => {
    await sql(create("filtered"));
    await capture("filtered", "--columns", "id", "--where", "name=bob");

    for (const stream of ["other", "other.{name}"])
      await assertRefused(["filtered", "--stream", stream, "--columns", "id"], /'filtered' .* only rows with name=bob; .* --where '\*'/);

    assert.equal((await call(gateway, "GET", at("other"))).status, 404);
    assert.match((await capture("filtered", "--stream", "other", "--columns", "id", "--where", "*")).stdout, /\(1 row\)/);
    await capture("filtered", "--stream", "other");
  });

  if (usesPostgres) {
    const protect = (table) => sql(`ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY`);

    test("a new single stream of a table with row-level security needs --where, but a template does not", async () => {
      await sql(create("notes"));
      await protect("notes");

      for (const options of [[], ["--print"]]) await assertRefused(["notes", "--columns", "id", ...options], /row-level security.*--where '\*'/);

      assert.equal((await call(gateway, "GET", at("notes"))).status, 404);
      await capture("notes", "--columns", "id", "--stream", "own.{name}");
      await capture("notes", "--columns", "id", "--stream", "notes", "--where", "*");
      assert.equal((await capture("notes", "--stream", "notes")).stderr, "");
      for (const stream of ["own.ann", "notes"]) assert.deepEqual(await liveTable(stream), { 1: { id: 1 } });
    });

    test("a script checks for row-level security where it runs, unless its capture exists", async () => {
      await sql(create("diary"));
      const [implicit, explicit] = [await print("diary", "--columns", "id"), await print("diary", "--columns", "id", "--where", "*")];
      await protect("diary");

      await assert.rejects(sql(implicit), /row-level security, so print this script again with --where/);

      await sql(explicit);
      await sql(implicit);
    });
  }

  for (const [table, hider, hide] of [
    ["commanded", "the command", capture],
    ["scripted", "a later script", async (...options) => sql(await print(...options))],
  ])
    test(`a script does not publish a column that ${hider} has hidden, until it is printed again`, async () => {
      await sql(create(table));
      const [first, remove] = [await print(table, "--columns", "id,name,email"), await print(table, "--remove")];
      await sql(first);
      await hide(table, "--columns", "id,name", "--keep-history");

      await assert.rejects(sql(first), /print this script again with --columns/);
      await assert.rejects(sql(transaction(remove + first)), /print this script again with --columns/);

      assert.deepEqual(await liveTable(table), narrow);
      await sql(await print(table, "--columns", "id,name,email"));
      await sql(first);
      assert.deepEqual(await liveTable(table), wide);
    });

  test("a script may publish a column that the key or the stream's name has shown all along", async () => {
    await sql(create("keyed"));
    const first = await print("keyed", "--stream", "keyed.{name}", "--columns", "*");
    await sql(first);
    await capture("keyed", "--columns", "email");

    await sql(first);

    assert.deepEqual(await liveTable("keyed.ann"), wide);
  });

  test("a script of 0.4.0 changes nothing after a column was hidden, even if its client continues after the error", async () => {
    // Version 0.4.0 prints the same scripts as this commit.
    const script = readSample("59946ef1", `scripts/${gateway.engine}-offers.sql`);
    const shell = (input) => (usesPostgres ? run("psql", ["-Xq", gateway.store], { input }) : run("sqlite3", [gateway.path], { input }));
    await sql(`${readSample("59946ef1", "tables.sql")} ${script}`);
    await capture("offer", "--columns", "slug");
    await gateway.stop();
    const expected = await dump();

    await assert.rejects(sql(script), /print this script again with --columns/);
    for (const input of [script, `BEGIN;\n${script}COMMIT;\n`]) assert.match((await shell(input)).stderr, /print this script again with --columns/);

    assert.ok((await dump()) === expected, "the database is unchanged");
    await gateway.start();
    await capture("offer", "--columns", "slug,title");
    await sql(script);
  });

  test("a chain of scripts hides a column and publishes it again, also in a new database", async (t) => {
    await sql(create("chained"));
    const steps = [];
    for (const [selection, rows] of Object.entries({ "id,name,email": wide, "id,name": narrow, "*": wide })) {
      const script = await print("chained", "--columns", selection, "--keep-history");
      await sql(script);
      steps.push({ script, rows });
    }

    const later = captureTools(await startGateway(t, { args }));
    await later.sql(create("chained"));
    for (const { script, rows } of steps) {
      await later.sql(script);
      assert.deepEqual(await later.liveTable("chained"), rows);
    }
  });

  test("a migration that drops a published column runs forwards and backwards", async () => {
    await sql(create("dropped"));
    const first = await print("dropped", "--columns", "id,name,email");
    await sql(first);
    const [remove, second] = [await print("dropped", "--remove"), await print("dropped", "--columns", "id,name", "--keep-history")];

    for (const round of ["first", "second"]) {
      await sql(transaction(`${remove} ALTER TABLE dropped DROP email; ${second} SELECT 1`));
      assert.deepEqual(await liveTable("dropped"), narrow, round);
      await sql(transaction(`${remove} ALTER TABLE dropped ADD email text DEFAULT 'mail'; ${first} SELECT 1`));
      assert.deepEqual(await liveTable("dropped"), wide, round);
    }
  });
});
