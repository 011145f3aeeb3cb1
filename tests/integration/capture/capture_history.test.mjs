// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// What the earlier events of a capture reveal: the rows of other tenants, and columns that are hidden now.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createStreamCollection } from "../../../web/client/dist/collection.js";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { connect } from "../../support/client.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

describe("the history of a capture", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "100ms", "--capture-repair", "off", "--shards", "1"] });
  const { sql, attempt, capture, problems } = captureTools(gateway);
  const read = (stream, query = "") => call(gateway, "GET", at(stream, `/events${query}`));
  const rowsOf = async (stream) => tableFrom((await read(stream, "?from=latest")).json.events);
  const columns = "id integer PRIMARY KEY, user_id int, org_id int, note text";
  const create = (table) => `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 1, 2, 'a'), (2, 2, 1, 'b'), (3, 3, 3, 'c');`;
  const template = (table, stream) => [table, "--stream", stream, "--columns", "id"];

  async function fillByUser(table) {
    await capture(...template(table, `${table}.{user_id}`));
    await capture(table, "--remove");
  }

  // `#` stands for the table that has filled the streams.
  const changes = [
    ["another column", false, "", "#", "#.{org_id}"],
    [
      "a new column that differs in one row",
      false,
      "ALTER TABLE # ADD team int; UPDATE # SET team = nullif(user_id, 3); ALTER TABLE # DROP user_id",
      "#",
      "#.{team}",
    ],
    [
      "another column under the same name",
      false,
      "ALTER TABLE # RENAME user_id TO author; ALTER TABLE # RENAME org_id TO user_id",
      "#",
      "#.{user_id}",
    ],
    ["another table", false, "CREATE TABLE #_other (id integer PRIMARY KEY, user_id int, total int)", "#_other", "#.{user_id}"],
    ["a renamed column", true, "ALTER TABLE # RENAME user_id TO author; DELETE FROM # WHERE id = 2", "#", "#.{author}"],
    ["a renamed table", true, "ALTER TABLE # RENAME TO #_renamed", "#_renamed", "#.{user_id}"],
    ["a rebuilt table", true, rebuild("#", columns), "#", "#.{user_id}"],
    ["a replacement table", true, create("#_next"), "#_next", "#.{user_id}"],
  ];
  for (const [index, [subject, isAccepted, ...texts]] of changes.entries())
    test(`${isAccepted ? "continues with" : "is refused to"} ${subject}`, async () => {
      const name = `t${index}`;
      const [migration, table, stream] = texts.map((text) => text.replaceAll("#", name));
      await sql(create(name));
      await fillByUser(name);
      await sql(migration);

      const { code, stderr } = await attempt(...template(table, stream));

      assert.equal(code === 0, isAccepted, stderr);
      if (!isAccepted) assert.match(stderr, /another table or column; choose another prefix, or withdraw all grants .* --drop-history/);
      assert.equal((await read(`${name}.1`)).json.head, 1);
    });

  test("is refused to a script for another column, and --drop-history leaves no trace of the other tenant", async (t) => {
    await sql(create("moved"));
    const script = `BEGIN; ${(await capture(...template("moved", "moved.{org_id}"), "--print")).stdout} COMMIT`;
    await fillByUser("moved");
    await assert.rejects(sql(script), /another table or column has filled these streams/);

    const client = connect(t, gateway);
    const tables = ["moved.1", "moved.2", { match: "moved.*" }].map((source) => createStreamCollection(source, { client }));
    for (const table of tables) t.after(table.subscribe(() => {}));
    const shown = () => tables.map((table) => [...table.getSnapshot().rows.values()].map(({ id }) => id).sort()).join(" | ");
    await until(() => shown() === "1 | 2 | 1,2,3", "the rows by user");
    await sql("UPDATE moved SET org_id = 4 WHERE id = 1");

    await capture(...template("moved", "moved.{org_id}"), "--drop-history");

    await until(() => shown() === "2 |  | 1,2,3", "the rows by organization");
    for (const query of ["", "?from=latest"]) assert.doesNotMatch((await read("moved.1", query)).text, /"key":"1"/);
    assert.deepEqual(await rowsOf("moved.1"), { 2: { id: 2 } });
    assert.equal(await problems("moved.{org_id}"), "");
    await capture("moved", "--remove");
    assert.equal((await attempt(...template("moved", "moved.{user_id}"))).code, 1);
    await sql(script);
  });

  test("loses a password through --drop-history after --keep-history, also in the gateway's cache", async (t) => {
    await sql("CREATE TABLE users (id integer PRIMARY KEY, tenant int, name text, password_hash text)");
    await capture("users", "--stream", "users.{tenant}", "--columns", "*");
    const paths = ["/streams/users.1/events?after=0", "/events?match=users.*"];
    const readers = await Promise.all([...paths, ...paths].map((path) => openSse(gateway, path)));
    for (const reader of readers) t.after(() => reader.close());
    await sql(
      `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 70) INSERT INTO users SELECT i, i, 'clerk', 'the-hash' FROM n`,
    );
    paths[1] += `&after=${encodeURIComponent((await readers[1].message()).id)}`;

    await capture("users", "--columns", "id,tenant,name", "--keep-history");
    const receivesHash = (path) =>
      withSse(gateway, path, {}, async (reader) => {
        await until(() => /"gap|Gap|clerk/.test(reader.text), "an event or a gap");
        return reader.text.includes("the-hash");
      });
    for (const path of paths) assert.ok(await receivesHash(path), path);
    assert.equal((await capture("users", "--drop-history")).stderr, "");

    for (const path of paths) await until(async () => !(await receivesHash(path)), `the eviction for ${path}`);
    const { streams } = (await call(gateway, "GET", "/streams?prefix=users.")).json;
    assert.deepEqual(
      streams.map(({ oldestAvailable }) => oldestAvailable),
      Array(70).fill(undefined),
    );
    assert.deepEqual(await rowsOf("users.9"), { 9: { id: 9, tenant: 9, name: "clerk" } });
    assert.equal(await problems("users.{tenant}"), "");
  });
});
