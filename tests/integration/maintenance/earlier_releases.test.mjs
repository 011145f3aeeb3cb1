// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
// load: light
//
// The stores, exports, printed scripts and documented SQL of earlier commits keep working. See tests/fixtures/README.md.

import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { bearer, jwt, operatorFile } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { ready, startMirror } from "../../support/mirrors.mjs";
import { forThisVersion, freshDatabase, psqlOk, usesPostgres } from "../../support/postgres.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { replaySteps } from "../../support/recorded_steps.mjs";
import { format2Releases, readSample, samplePath } from "../../support/releases.mjs";
import { afterRound, trimmedTo } from "../../support/retention.mjs";
import { asUser, loginArgs, statusOf } from "../../support/revocations.mjs";
import { command, exportOf, table } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";

const [engine, otherEngine] = usesPostgres ? ["postgres", "sqlite"] : ["sqlite", "postgres"];

async function oldStore(t, commit) {
  if (usesPostgres) {
    const database = await freshDatabase();
    t.after(database.drop);
    await psqlOk(database.url, (await forThisVersion(readSample(commit, "postgres.sql"))).replace(/^ALTER .* OWNER TO postgres;$/gm, ""));
    return database.url;
  }
  const path = operatorFile("", t);
  copyFileSync(samplePath(commit, "sqlite.db"), path);
  return path;
}

async function importedStore(t, exported) {
  const gateway = await startGateway(t);
  await gateway.stop();
  await command(["import", gateway.store, "--keep-epochs"], exported);
  return gateway.store;
}

const list = (names) => names.split(" ").map((name) => `'${name}'`);

/** One line for each documented function and view, with everything that a caller can depend on. */
async function documentedSql(store) {
  if (!usesPostgres) {
    const views = list("publish publish_once latest close delete retention schemas capture_problems");
    const columns = `SELECT v.name, (SELECT group_concat(name) FROM pragma_table_info(v.name)) FROM sqlite_schema AS v WHERE v.name GLOB 'streamld_*' AND substr(v.name, 10) IN (${views})`;
    const streamColumns = `SELECT name, type FROM pragma_table_info('streamld_stream') WHERE name IN (${list("name head horizon epoch")})`;
    return (await sqliteOk(store.replace("sqlite:", ""), `${columns}; ${streamColumns}`)).split("\n");
  }
  const functions = list("publish publish_once latest save_offset close delete_stream set_retention remove_retention set_schema remove_schema");
  const views = list("events stream retention schemas capture_problems");
  const signatures = `
    SELECT proname, pg_get_function_arguments(oid), pg_get_function_result(oid)
    FROM pg_proc
    WHERE pronamespace = 'streamld'::regnamespace AND proname IN (${functions});
    SELECT relname, string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
    FROM pg_class
    JOIN pg_attribute ON attrelid = oid AND attnum > 0
    WHERE relnamespace = 'streamld'::regnamespace AND relname IN (${views})
    GROUP BY relname;`;
  return (await psqlOk(store, signatures)).split("\n");
}

/** Applies the changes that were made on purpose to a line of documentedSql(). Each needs an upgrade step in CHANGELOG.md. */
const withIntendedChanges = (line) => line.replace("guard_consumers boolean DEFAULT false", "guard_consumers boolean DEFAULT true");

/** Waits until each stream is current and has these rows. A row is written as its values, separated by colons. */
async function assertRows(gateway, expected) {
  const actual = {};
  async function matches() {
    for (const stream of Object.keys(expected)) {
      const { status, json } = await call(gateway, "GET", at(stream));
      const rows = status === 200 && !json.stale ? Object.values(await table(gateway, stream)) : null;
      actual[stream] = rows?.map((row) => Object.values(row).join(":")).sort();
    }
    return isDeepStrictEqual(actual, expected);
  }
  await until(matches, "the rows").catch((error) => assert.fail(`${error.message}: ${JSON.stringify(actual)}`));
}

// Every row with this title fails a condition. An export also has the events that were later replaced.
const assertNothingLeaked = async ({ store }) => assert.doesNotMatch(await exportOf(store), /withheld/);

/** Runs the scenario in a new store and in the commit's own store. Both have the tables that its printed scripts need. */
function testScripts(commit, scenario) {
  for (const isNew of [true, false]) {
    test(`its printed scripts run beside a current capture in ${isNew ? "a new" : "its own"} store`, async (t) => {
      const gateway = await startGateway(t, isNew ? {} : { store: await oldStore(t, commit) });
      const { sql, capture } = captureTools(gateway);
      const runScript = (name, printedBy = commit) =>
        sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"};\n${readSample(printedBy, `scripts/${engine}-${name}.sql`)}\nCOMMIT`);
      if (isNew) await sql(readSample(commit, "tables.sql"));

      await scenario({ gateway, sql, capture, runScript });
      await gateway.stop();
    });
  }
}

// The exports of version 0.1.0 have no safeguards, and therefore another first checksum.
const withoutSafeguards = (text) => text.replace(/,"safeguards":\[.*\]/, "").replace(/^\{"sha256".*\n/m, "");

for (const commit of format2Releases) {
  describe(`commit ${commit}`, () => {
    test("its documented functions and views are unchanged, in a new store and in an updated one", async (t) => {
      const old = await oldStore(t, commit);
      const recorded = (await documentedSql(old)).map(withIntendedChanges);
      assert.equal(recorded.length, usesPostgres ? 21 : 12);
      const fresh = await startGateway(t);
      // Capturing a table installs capture_problems.
      await (usesPostgres
        ? psqlOk(fresh.store, "CREATE TABLE t (id int PRIMARY KEY)")
        : sqliteOk(fresh.path, "CREATE TABLE t (id INTEGER PRIMARY KEY)"));
      await command(["capture", fresh.store, "t", "--columns", "*"]);

      await command(["migrate", old]);

      for (const store of [old, fresh.store]) {
        const current = await documentedSql(store);
        assert.deepEqual(
          recorded.filter((line) => !current.includes(line)),
          [],
        );
      }
    });

    test("its store has the same contents before and after `migrate`, and can be served", async (t) => {
      const store = await oldStore(t, commit);
      const recorded = readSample(commit, `${engine}.export`);
      const comparable = (text) => (recorded.includes('"safeguards"') ? text : withoutSafeguards(text));

      assert.equal(comparable(await exportOf(store)), comparable(recorded));
      await command(["migrate", store]);
      assert.equal(comparable(await exportOf(store)), comparable(recorded));

      const gateway = await startGateway(t, { store });
      const stream = recorded.includes('"shop.orders"') ? "shop.orders" : "room";
      const { head } = await streamInfo(gateway, stream);
      assert.equal((await readAll(gateway, stream)).at(-1).sequence, head);
      assert.equal(await publish(gateway, stream, { n: "next" }), head + 1);
      await gateway.stop();
      assert.match(await command(["verify", store]), /is intact/);
    });

    test("its export from the other engine is imported without loss", async (t) => {
      const recorded = readSample(commit, `${otherEngine}.export`);

      const store = await importedStore(t, recorded);

      assert.deepEqual((await exportOf(store)).split("\n"), recorded.split("\n"));
    });
  });
}

describe("features of commit 98071e8", () => {
  const commit = "98071e8";

  test("its captures keep publishing, and a gateway upgrades and repairs them with their columns", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });
    const { sql, drained, repaired } = captureTools(gateway);
    const rows = async (stream) => {
      await drained(stream);
      return Object.values(await table(gateway, stream));
    };
    await sql(`DELETE FROM orders; INSERT INTO orders VALUES (1, 'old', 'secret', 1, 'a');
      ${rebuild("seat", "name text PRIMARY KEY, added text", "VALUES ('Z9', 'secret')")}`);

    await repaired("db.seats");
    await until(async () => (await streamInfo(gateway, "db.orders")).capture.columns.length > 0, "the upgrade");
    await sql("INSERT INTO orders VALUES (2, 'new', 'secret', 2, 'b')");

    assert.deepEqual(await rows("db.seats"), [{ name: "Z9" }]);
    assert.deepEqual(await rows("db.orders"), [
      { id: 1, status: "old", total: 1 },
      { id: 2, status: "new", total: 2 },
    ]);
    await gateway.stop();
  });

  test("its hidden columns stay hidden after a swap of names, and after --remove", async (t) => {
    const store = await oldStore(t, commit);
    const { sql, capture } = captureTools({ engine, store, path: store });
    const swap = "ALTER TABLE orders RENAME card TO x; ALTER TABLE orders RENAME status TO card; ALTER TABLE orders RENAME x TO status";
    await sql(swap);
    await assert.rejects(capture("orders"), /--columns/);
    await sql(swap);
    await capture("orders", "--remove");
    assert.match((await capture("orders")).stdout, /stream db.orders .*Subscribers see: id, status, total\n/s);
  });
});

describe("features of commit eeaf5099", () => {
  const commit = "eeaf5099";

  test("its captures per tenant, and its stale, interrupted and removed captures, continue with their columns", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });
    const { sql, capture } = captureTools(gateway);

    await sql("UPDATE ticket SET tenant = 'a.b' WHERE id = 1; DELETE FROM ticket WHERE id = 7; INSERT INTO removed VALUES (3, 'three', 's')");

    const tenants = { "ticket.north": [], "ticket.a%2Eb": ["1:one", "2:two"], "ticket.east": [], "ticket.west": ["8:eight"] };
    const initial = ["1:one", "2:two"];
    await assertRows(gateway, { ...tenants, unloaded: initial, "cap.trimmed": initial, "cap.removed": initial, "cap.rebuilt": ["2:two", "3:three"] });
    await assert.rejects(capture("swapped"), /--columns/);
    await capture("removed");
    await capture("ticket");
    await assertRows(gateway, { ...tenants, "cap.removed": [...initial, "3:three"] });
    assert.equal((await streamInfo(gateway, "ticket.west")).head, 1);
    await gateway.stop();
  });

  testScripts(commit, async ({ gateway, sql, capture, runScript }) => {
    await sql("DELETE FROM ticket WHERE id > 2; CREATE TABLE recent (id INTEGER PRIMARY KEY, tenant TEXT)");
    await capture("recent", "--stream", "recent.{tenant}", "--columns", "*");

    await runScript("tickets");
    await runScript("articles");
    await sql("UPDATE ticket SET tenant = 'north' WHERE id = 2; DELETE FROM article WHERE slug = 'tea'; INSERT INTO recent VALUES (1, 'a')");
    await assertRows(gateway, { "ticket.north": ["1:one", "2:two"], articles: ["café:Café"], "recent.a": ["1:a"] });

    // The script must also remove the triggers that the current command installs.
    await capture("ticket");
    await runScript("tickets-remove");
    await sql("DELETE FROM ticket; ALTER TABLE ticket DROP COLUMN title; INSERT INTO recent VALUES (2, 'a')");
    await assertRows(gateway, { "recent.a": ["1:a", "2:a"], "ticket.north": ["1:one", "2:two"] });
  });

  test("its revocations and SSE messages keep their meaning", async (t) => {
    const secret = "0123456789abcdef".repeat(2);
    const args = ["--jwt-keys", operatorFile(secret, t), "--jwt-grant", '{"subscribe":["raw.*"]}', "--revocations", "revoked"];
    const gateway = await startGateway(t, { store: await oldStore(t, commit), args });
    const read = (sub, iat) => call(gateway, "GET", at("raw.done", "/events?format=raw"), { headers: bearer(jwt("HS256", secret, { sub, iat })) });

    for (const [subject, validFrom] of Object.entries({ ann: 1700000000, 42: 1700000001, "idp|zoë": 1700000000 })) {
      assert.equal((await read(subject, validFrom - 1)).status, 401, subject);
      assert.equal((await read(subject, validFrom)).status, 200, subject);
    }
    assert.equal((await read("blocked", 1750000000)).status, 401);
    const fields = (text) => [...text.matchAll(/^(event|data): ?(.*)$/gm)].map((match) => match.slice(1));
    assert.deepEqual(fields((await read("pardoned", 1)).text), fields(readSample(commit, "reply.sse")));
    await gateway.stop();
  });
});

describe("features of commit 22965a4e", () => {
  const commit = "22965a4e";
  const publicRows = ["1:one", "3:three"];

  test("its captures keep their conditions when a gateway repairs them and the application writes", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });
    const { sql } = captureTools(gateway);
    await assertRows(gateway, {
      unloaded: publicRows,
      "cap.direct": publicRows,
      "cap.replaced": [...publicRows, "4:four"],
      "erased.a": ["1:one"],
      "issue.north": ["1:one"],
      "issue.east": ["6:six"],
      "issue.a%2Eb": ["4:four"],
    });

    await sql(`UPDATE issue SET title = 'two', is_private = false WHERE id = 2;
      UPDATE issue SET title = 'withheld', deleted_at = 'July' WHERE id = 1;
      UPDATE offer SET secret = 's4' WHERE slug = 'rye';
      UPDATE offer SET title = 'Oat', price = 1.500 WHERE slug = 'oat';
      INSERT INTO narrowed VALUES (4, 'a', 'withheld', false), (5, 'b', 'five', false);
      INSERT INTO widened VALUES (4, 'a', 'withheld', true), (5, 'a', 'five', false)`);

    await assertRows(gateway, {
      "issue.north": ["2:two"],
      offers: ["oat:Oat", "tea:Tea"],
      "cap.narrowed": ["3:three", "5:five"],
      "cap.widened": [...publicRows, "5:five"],
    });
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  test("the command keeps its conditions, even those of a removed capture", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit), args: ["--capture-repair", "off"] });
    const { sql, capture } = captureTools(gateway);
    await sql("INSERT INTO removed VALUES (4, 'a', 'four', false)");

    await capture("removed");
    await capture("issue");
    await capture("offer", "--columns", "slug,title,price");

    await assertRows(gateway, { "cap.removed": [...publicRows, "4:four"], "issue.north": ["1:one"], offers: ["tea:Tea:1.5"] });
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  test("its capture stays stale if another column has taken the name in a condition", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });
    const { sql, capture, declined } = captureTools(gateway);

    await sql("INSERT INTO renamed (id, title, was_private, is_private) VALUES (4, 'withheld', true, false)");

    await declined("cap.renamed", "");
    await assert.rejects(capture("renamed"), /--where/);
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  testScripts(commit, async ({ gateway, sql, capture, runScript }) => {
    await sql("CREATE TABLE recent (id INTEGER PRIMARY KEY, tenant TEXT, title TEXT)");
    await capture("recent", "--stream", "recent.{tenant}", "--columns", "id", "--where", "title=null");

    await runScript("issues");
    await runScript("offers");
    // An older script replaces shared objects with versions that predate conditions.
    await sql(readSample("eeaf5099", "tables.sql"));
    await runScript("articles", "eeaf5099");
    await assertRows(gateway, { "issue.north": ["1:one"], offers: ["tea:Tea"], articles: ["café:Café", "tea:Tea"] });
    await sql(`INSERT INTO issue (id, project, title, is_private, deleted_at)
      VALUES (10, 'west', 'ten', false, NULL), (11, 'west', 'deleted', false, 'May'), (12, 'west', 'withheld', true, NULL);
      UPDATE offer SET title = 'withheld', status = NULL WHERE slug = 'tea';
      INSERT INTO recent VALUES (1, 'a', NULL), (2, 'a', 'withheld')`);
    await assertRows(gateway, { "issue.west": ["10:ten"], offers: [], "recent.a": ["1"] });

    // This script removes the condition on deleted_at, but must not remove one that was added after it was printed.
    await sql("DELETE FROM issue WHERE id < 10");
    await runScript("issues-wider");
    await assertRows(gateway, { "issue.west": ["10:ten", "11:deleted"] });
    await capture("issue", "--where", "is_private=false", "--where", "title=ten");
    await assert.rejects(runScript("issues-wider"), /conditions/);
    await sql("UPDATE issue SET title = 'withheld' WHERE id = 11");
    await assertRows(gateway, { "issue.west": ["10:ten"] });

    // The script must also remove the triggers that the current command installs.
    await runScript("issues-remove");
    await sql("DELETE FROM issue; ALTER TABLE issue DROP is_private; ALTER TABLE issue DROP title; INSERT INTO recent VALUES (3, 'a', NULL)");
    await assertRows(gateway, { "recent.a": ["1", "3"], "issue.west": ["10:ten"] });
    await assertNothingLeaked(gateway);
  });

  test("a gateway takes over retention from its killed gateway, and applies an overdue rule", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });

    await until(async () => (await streamInfo(gateway, "due.rule")).closed, "the closed stream");

    assert.equal((await streamInfo(gateway, "due.rule")).count, 3);
    await gateway.stop();
  });

  test("its mirror uses the copied revocations while the upstream is down", async (t) => {
    const upstream = await startGateway(t);
    await upstream.stop();
    const args = ["--mirror-stream", "far.rates", "--revocations", "far.rates", ...loginArgs(t)];

    const mirror = await startMirror(t, upstream, args, { store: await oldStore(t, commit) });

    await ready(mirror);
    assert.equal(await statusOf(mirror, asUser("blocked")), 401);
    assert.equal(await statusOf(mirror, asUser("other")), 200);
    await mirror.stop();
  });
});

describe("features of commit cd9e696c", () => {
  const commit = "cd9e696c";

  test("its consumers get the signals of archived deletions, and a new reader gets none", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });

    for (const [start, deletions] of Object.entries({ "consumer=early": 71, "consumer=middle": 5, "after=0": 0 })) {
      const { json } = await call(gateway, "GET", `/events?match=job.*&limit=1000&${start}`, { headers: { accept: "application/json" } });
      assert.deepEqual([json.signals.length, json.caughtUp], [deletions, true], start);
    }
    await gateway.stop();
  });

  test("its queued changes arrive, and its revocations outlast their rule", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });

    await captureTools(gateway).sql("INSERT INTO note VALUES (4, 'withheld', true), (5, 'five', false)");
    await until(async () => (await streamInfo(gateway, "due.rule")).closed, "the overdue rule");
    await afterRound(gateway);

    await assertRows(gateway, { "issue.east": ["6:six"], notes: ["1:one", "3:three", "5:five"] });
    assert.deepEqual(await table(gateway, "revoked"), { blocked: {}, former: {} });
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  test("an export of its store has the safeguards of the exported streams", async (t) => {
    const store = await oldStore(t, commit);
    const safeguards = async (...options) => JSON.parse((await exportOf(store, ...options)).split("\n")[0]).safeguards;

    assert.deepEqual(await safeguards(), [
      "filtered_capture:issue.{project}",
      "filtered_capture:notes",
      "filtered_capture:offers",
      "protected_stream:revoked",
    ]);
    assert.deepEqual(await safeguards("--stream", "issue.north"), ["filtered_capture:issue.{project}"]);
    assert.equal(await safeguards("--stream", "job."), undefined);
  });

  testScripts(commit, async ({ gateway, sql, capture, runScript }) => {
    await sql("CREATE TABLE recent (id INTEGER PRIMARY KEY, tenant TEXT, title TEXT)");
    await capture("recent", "--stream", "recent.{tenant}", "--columns", "id", "--where", "title=null");

    await call(gateway, "DELETE", "/retention?prefix=issue."); // Its own store has a rule that would expire these streams.
    await runScript("issues", "22965a4e");
    await runScript("issues");
    await sql(readSample(commit, `scripts/${engine}-offers.sql`)); // It needs no transaction.
    await sql(`INSERT INTO issue (id, project, title, is_private) VALUES (10, 'west', 'ten', false), (11, 'west', 'withheld', true);
      INSERT INTO recent VALUES (1, 'a', NULL), (2, 'a', 'withheld')`);
    await assertRows(gateway, { "issue.west": ["10:ten"], offers: ["tea:Tea"], "recent.a": ["1"] });

    await capture("issue", "--where", "is_private=false", "--where", "title=ten");
    await assert.rejects(runScript("issues"), /conditions/);
    await runScript("issues-remove");
    await sql("DELETE FROM issue; ALTER TABLE issue DROP title; INSERT INTO recent VALUES (3, 'a', NULL)");
    await assertRows(gateway, { "recent.a": ["1", "3"], "issue.west": ["10:ten"] });
    await assertNothingLeaked(gateway);
  });
});

describe("features of commit 59946ef1", () => {
  const commit = "59946ef1";

  test("its store gives the recorded responses, also to a repeated batch", async (t) => {
    await replaySteps(t, await oldStore(t, commit), readSample(commit, `${engine}.steps.json`));
  });

  for (const isImported of [false, true]) {
    test(`the safeguards in its ${isImported ? "export" : "store"} protect a filtered stream and the revocations`, async (t) => {
      const gateway = await startGateway(t, {
        store: isImported ? await importedStore(t, readSample(commit, `${otherEngine}.export`)) : await oldStore(t, commit),
      });
      const { sql, capture } = captureTools(gateway);
      await sql(`CREATE TABLE IF NOT EXISTS note (id INTEGER PRIMARY KEY, title TEXT, is_private BOOLEAN);
        DELETE FROM note; INSERT INTO note VALUES (4, 'withheld', true), (5, 'five', false)`);
      const args = ["note", "--stream", "notes", "--columns", "id,title"];

      await assert.rejects(capture(...args), /--where/);
      await capture(...args, "--where", "is_private=false");
      await until(async () => (await streamInfo(gateway, "due.rule")).closed, "the overdue rule");
      await afterRound(gateway);

      await assertRows(gateway, { notes: ["5:five"] });
      assert.deepEqual(await table(gateway, "revoked"), { blocked: {}, former: {} });
      await assertNothingLeaked(gateway);
      await gateway.stop();
    });
  }

  test("its queued changes arrive, and its removed capture resumes only with proof that the table was not rebuilt", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });

    const resumed = captureTools(gateway).capture("task", "--stream", "task.{team}");

    // Restoring a Postgres dump rebuilds the table.
    await (usesPostgres ? assert.rejects(resumed, /tenant/) : resumed);
    await assertRows(gateway, { "issue.east": ["6:six"], [usesPostgres ? "task.old" : "task.new"]: ["1:one", "2:two"] });
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  testScripts(commit, async ({ gateway, sql, capture, runScript }) => {
    await sql("DELETE FROM issue WHERE id > 2; CREATE TABLE recent (id INTEGER PRIMARY KEY, tenant TEXT, title TEXT)");
    await capture("recent", "--stream", "recent.{tenant}", "--columns", "id", "--where", "title=null");

    await runScript("issues", "cd9e696c");
    await runScript("issues");
    await runScript("offers");
    await assertRows(gateway, { "issue.north": ["1:one"], offers: ["tea:Tea"] });

    await runScript("issues-remove");
    await sql("UPDATE issue SET project = 'south'");
    await runScript("issues");
    await assertRows(gateway, { "issue.north": [], "issue.south": ["1:one"] });

    await capture("issue");
    await runScript("issues-remove");
    await sql("DELETE FROM issue; ALTER TABLE issue DROP title; INSERT INTO recent VALUES (1, 'a', NULL), (2, 'a', 'withheld')");
    await assertRows(gateway, { "recent.a": ["1"], "issue.south": ["1:one"] });
    await assertNothingLeaked(gateway);
  });

  for (const first of usesPostgres ? [] : ["serve", "migrate", "backup", "export", "sqlite3"]) {
    test(`its staged events survive if \`${first}\` is the first to open the killed store`, async (t) => {
      const store = operatorFile("", t);
      for (const suffix of ["", "-wal"]) copyFileSync(samplePath(commit, `staged/sqlite.db${suffix}`), store + suffix);

      if (first === "migrate") await command(["migrate", store]);
      if (first === "backup") await command(["backup", store, `${store}.backup`]);
      if (first === "export") assert.equal(await exportOf(store), readSample(commit, "staged/sqlite.export"));
      if (first === "sqlite3") await sqliteOk(store, "INSERT INTO streamld_publish (stream, payload) VALUES ('other', '1')");

      // A compaction discards the idempotency keys that are over 24 hours old, so the gateway runs at the sample's date.
      const date = 1000 * Number(/"lastEventAt":(\d+)/.exec(readSample(commit, "staged/sqlite.export"))[1]) + 60_000;
      await replaySteps(t, first === "backup" ? `${store}.backup` : store, readSample(commit, "staged/sqlite.steps.json"), date);
    });
  }
});

describe("features of commit d4f49f22", () => {
  const commit = "d4f49f22";
  const recordedEpoch = /"stream":"room","epoch":"(\w+)"/.exec(readSample(commit, `${engine}.export`))[1];

  for (const isImported of [false, true]) {
    test(`its ${isImported ? "export" : "store"} keeps an expiry's payload, a divided line, and the guards of its rules`, async (t) => {
      const store = isImported ? await importedStore(t, readSample(commit, `${otherEngine}.export`)) : await oldStore(t, commit);

      const gateway = await startGateway(t, { store, args: ["--abandon-timeout", "1s"] });

      await until(async () => (await streamInfo(gateway, "devices")).head === 4, "both expiries");
      assert.deepEqual(await table(gateway, "devices"), { pump: "offline" });
      const pieces = (await readAll(gateway, "log")).map(({ payload, contentType }) => payload + (contentType ? "" : "\n"));
      assert.equal(pieces.join(""), `${"é".repeat(80)}\nend\n`);
      await trimmedTo(gateway, "ignores", 1);
      await trimmedTo(gateway, "waits", 3);
      await gateway.stop();
    });
  }

  for (const isMoved of [false, true]) {
    test(`a copy of its store ${isMoved ? "keeps its epochs after `restore --keep-epochs`" : "gets new epochs"}`, async (t) => {
      const store = await oldStore(t, commit);
      if (!usesPostgres) copyFileSync(samplePath(commit, "sqlite.db-seen"), `${store}-seen`);
      if (isMoved) await command(["restore", "--keep-epochs", store]);

      const gateway = await startGateway(t, { store });

      assert.equal((await streamInfo(gateway, "room")).epoch === recordedEpoch, isMoved);
      await gateway.stop();
    });
  }

  test("a script from before a column was hidden cannot publish that column", async (t) => {
    const gateway = await startGateway(t, { store: await oldStore(t, commit) });
    const { sql } = captureTools(gateway);

    await assert.rejects(sql(readSample(commit, `scripts/${engine}-issues-wide.sql`)), /other columns/);
    await sql("UPDATE issue SET title = 'changed' WHERE id = 1");

    await assertRows(gateway, { "issue.north": ["1:changed"], "issue.south": ["3:three"] });
    await assertNothingLeaked(gateway);
    await gateway.stop();
  });

  testScripts(commit, async ({ gateway, sql, runScript }) => {
    await runScript("issues");
    await assertRows(gateway, { "issue.north": ["1:one"], "issue.south": ["3:three"] });

    await runScript("issues-remove");
    await sql("UPDATE issue SET project = 'south'");
    await runScript("issues");
    await assertRows(gateway, { "issue.north": [], "issue.south": ["1:one", "3:three"] });
    await assertNothingLeaked(gateway);
  });
});
