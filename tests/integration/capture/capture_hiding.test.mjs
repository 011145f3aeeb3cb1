// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// What becomes of the earlier events if a capture hides a column or gets a condition.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { saveOffset, setRule } from "../../support/retention.mjs";
import { command } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";

const narrow = ["--columns", "id,tenant"];
const [ann, bob] = [
  { id: 1, tenant: "a" },
  { id: 2, tenant: "a" },
];
const withoutEmail = (table) => rebuild(table, "id integer PRIMARY KEY, tenant text, private boolean", `SELECT id, tenant, private FROM ${table}`);

function toolsOf(gateway) {
  const tools = captureTools(gateway);
  const read = (stream, query) => call(gateway, "GET", at(stream, `/events?${query}`));
  return {
    ...tools,
    /** The email addresses of a table are its name followed by `@mail`. */
    async captured(table, stream = table, ...options) {
      await tools.sql(`CREATE TABLE ${table} (id integer PRIMARY KEY, tenant text, email text, private boolean);
        INSERT INTO ${table} VALUES (1, 'a', '${table}@mail', false), (2, 'a', '${table}@mail', true)`);
      await tools.capture(table, "--stream", stream, "--columns", "id,tenant,email", ...options);
    },
    hasEmail: async (stream) => (await read(stream, "after=0")).text.includes("@mail"),
    async rowsOf(stream) {
      await call(gateway, "GET", at(stream, "?sync=true"));
      return Object.values(tableFrom((await read(stream, "from=latest")).json.events));
    },
    async isStored(table) {
      const events = await tools.sql(usesPostgres ? "SELECT e::text FROM streamld.event AS e" : "SELECT payload FROM streamld_event");
      return events.includes(`${table}@mail`) || events.includes(Buffer.from(`${table}@mail`).toString("hex"));
    },
  };
}

describe("the earlier events of a capture", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "100ms", "--capture-repair", "off"] });
  const { sql, attempt, capture, captured, hasEmail, isStored, problems, rowsOf } = toolsOf(gateway);
  const unreadable = (stream) => until(async () => !(await hasEmail(stream)), `the deletion of the history of ${stream}`);
  const assertKeeps = async (...options) => assert.doesNotMatch((await capture(...options)).stdout, /History:/);
  const assertDrops = async (...options) => assert.match((await capture(...options)).stdout, /History: +deleted/);

  async function followPattern(match) {
    const { next } = (await call(gateway, "GET", `/events?match=${match}`, { headers: { accept: "application/json" } })).json;
    const { status, text } = await call(gateway, "PUT", `/consumers/mailer?match=${match}`, { body: JSON.stringify({ position: next }) });
    assert.ok(status < 300, text);
  }

  // `#` stands for the table's name.
  for (const [kind, ...names] of [
    ["single", "#", "#"],
    ["template", "#.{tenant}", "#.a"],
  ]) {
    const namesOf = (subject) => ["#", ...names].map((name) => name.replace("#", `${kind}_${subject}`));

    test(`are deleted if a column is hidden, despite the consumers of other streams: ${kind}`, async () => {
      const [table, name, stream] = namesOf("hidden");
      await captured(table, name);
      await followPattern(`${table}_other*`);
      assert.deepEqual([await hasEmail(stream), await isStored(table)], [true, true]);

      await assertDrops(table, ...narrow);

      assert.ok(!(await isStored(table)));
      await unreadable(stream);
      assert.deepEqual([await rowsOf(stream), await problems(name)], [[ann, bob], ""]);
      await assertKeeps(table, ...narrow);
    });

    for (const [subject, create, reason] of [
      ["consumer", (stream) => saveOffset(gateway, stream, "mailer", 1), /the consumer 'mailer' may need them/],
      ["pattern", (stream) => followPattern(`${stream.slice(0, -3)}*`), /the consumer 'mailer' may need them/],
      ["rule", (stream) => setRule(gateway, stream, { age: 604800, keepLatest: true }), /their retention rule is not the default/],
    ])
      test(`need a choice if they have a ${subject}: ${kind}`, async () => {
        const [table, name, stream] = namesOf(subject);
        await captured(table, name);
        await create(stream);

        for (const options of [narrow, ["--where", "private=false"]]) {
          const { code, stderr } = await attempt(table, ...options);
          assert.equal(code, 1);
          assert.match(stderr, new RegExp(`${reason.source}; add --drop-history .* or --keep-history`));
        }
        assert.match((await capture(table)).stdout, /\(2 rows\).*Subscribers see: id, tenant, email\n/s);

        await assertKeeps(table, ...narrow, "--keep-history");
        await assertKeeps(table);
        assert.deepEqual([await rowsOf(stream), await hasEmail(stream)], [[ann, bob], true]);
        await assertDrops(table, "--drop-history");
        await unreadable(stream);
      });

    test(`are deleted by a script only with --drop-history: ${kind}`, async () => {
      const [table, name, stream] = namesOf("script");
      await captured(table, name);
      assert.match((await attempt(table, ...narrow, "--print")).stderr, /contain the column email, .* --drop-history .* or --keep-history/);
      await sql((await capture(table, ...narrow, "--print", "--keep-history")).stdout);
      assert.ok(await hasEmail(stream));

      await sql((await capture(table, "--where", "private=false", "--print", "--drop-history")).stdout);

      assert.match(await command(["verify", gateway.store]), /is intact/);
      await unreadable(stream);
      await until(async () => !(await isStored(table)), "the removal of the rows");
      const { events } = (await call(gateway, "GET", at(stream, "/events?from=latest"))).json;
      assert.deepEqual([events.map(({ payload }) => payload), await problems(name)], [[ann], ""]);
      assert.match(await command(["verify", gateway.store]), /is intact/);
    });
  }

  test("are deleted if a condition is added, but not if one is removed", async () => {
    await captured("filtered");

    await assertDrops("filtered", "--where", "private=false");

    const { events } = (await call(gateway, "GET", at("filtered", "/events?from=latest"))).json;
    assert.deepEqual(
      events.map(({ key }) => key),
      ["1"],
    );
    await assertKeeps("filtered", "--where", "private=false");
    await assertKeeps("filtered", "--where", "*");
  });

  test("need no choice if a published column was dropped", async () => {
    await captured("dropped");
    await saveOffset(gateway, "dropped", "mailer", 1);
    await sql(withoutEmail("dropped"));

    assert.match((await attempt("dropped", ...narrow, "--print")).stderr, /'email' was dropped or renamed, and earlier events still contain it/);
    await assertKeeps("dropped", ...narrow);

    assert.deepEqual([await rowsOf("dropped"), await hasEmail("dropped")], [[ann, bob], true]);
  });

  test("are dropped if a published column is renamed while the capture is removed, and then omitted", async () => {
    await captured("disguised");
    await capture("disguised", "--remove");
    await sql("ALTER TABLE disguised RENAME email TO contact");

    await capture("disguised", ...narrow);

    await unreadable("disguised");
  });

  test("need no choice if the column of a condition or of a template was renamed", async () => {
    await captured("renamed", "renamed.{tenant}", "--where", "private=false");

    await sql("ALTER TABLE renamed RENAME private TO is_private");
    await assertKeeps("renamed", "--where", "is_private=false");

    await capture("renamed", "--remove");
    await sql("ALTER TABLE renamed RENAME tenant TO org");
    await assertKeeps("renamed", "--stream", "renamed.{org}", "--columns", "id,email", "--where", "is_private=false");
  });

  test("cannot be both dropped and kept", async () => {
    for (const options of [
      ["--drop-history", "--keep-history"],
      ["--keep-history", "--remove"],
    ])
      assert.match((await attempt("any", ...options)).stderr, /give only one of/);
  });
});

test("a repair never drops the history, and the next command finishes an interrupted drop", async (t) => {
  const { sql, attempt, capture, captured, hasEmail, isStored, repaired, rowsOf } = toolsOf(await startGateway(t));
  const tables = ["migrated", "interrupted"];
  for (const table of tables) await captured(table);
  // This trigger stops the command at the end of its load.
  const stale = usesPostgres ? "streamld.capture_stale" : "streamld_capture_stale";
  await sql(
    usesPostgres
      ? `CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
         CREATE TRIGGER stop BEFORE DELETE ON ${stale} FOR EACH ROW EXECUTE FUNCTION stop()`
      : `CREATE TRIGGER stop BEFORE DELETE ON ${stale} BEGIN SELECT RAISE(ABORT, 'stopped'); END`,
  );
  assert.equal((await attempt("interrupted", ...narrow)).code, 1);
  await sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; DROP TRIGGER stop ${usesPostgres ? `ON ${stale}` : ""}; ${withoutEmail("migrated")} COMMIT`);

  for (const table of tables) {
    await repaired(table);
    assert.deepEqual([await rowsOf(table), await hasEmail(table)], [[ann, bob], true], table);
  }

  for (const table of tables) await capture(table);
  assert.deepEqual(await Promise.all(tables.map(isStored)), [true, false]);
  assert.doesNotMatch((await capture("interrupted")).stdout, /History:/);
});
