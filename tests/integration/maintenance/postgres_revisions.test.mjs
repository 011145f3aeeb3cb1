// engines: postgres
// builds: release
//
// Revisions of the schema within format 2, and gateways that share a store with another revision.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { logs, ready } from "../../support/mirrors.mjs";
import { forThisVersion, psqlOk, sharedServer, withSql } from "../../support/postgres.mjs";
import { asGateway, createDatabase, openStore, schemaOf } from "../../support/postgres_schema.mjs";
import { format2Releases, readSample } from "../../support/releases.mjs";
import { setRule } from "../../support/retention.mjs";
import { openSse } from "../../support/sse.mjs";
import { command } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { assertDenseChart } from "../reading/fleet.mjs";

const sources = new URL("../../../store/postgres/sql/", import.meta.url);
const read = (folder, name) => readFileSync(new URL(name, folder), "utf8");
const printedSql = (...flags) => command(["sql", "--engine", "postgres", ...flags]);
const roles = await printedSql("--roles");
const dumpOf = (release) => forThisVersion(readSample(release, "postgres.sql"));

// The application owns the schema `public`, and `streamld capture` installs and updates its own objects.
const foreignObjects = /; Schema: public;|^-- Name: [^(;]*capture/;

test("after `migrate`, the store of each release has the schema of a new store", async (t) => {
  const expected = await schemaOf(await createDatabase(t, await printedSql("--roles")));
  for (const release of ["b1a1582", ...format2Releases]) {
    await t.test(release, async (t) => {
      const url = await createDatabase(t, (await dumpOf(release)) + roles);

      await command(["migrate", url]);

      assert.deepEqual(await schemaOf(url, foreignObjects), expected);
    });
  }
});

test("if a superuser migrates another role's schema, new functions get that owner and the grants", async (t) => {
  const owner = `streamld_owner_${process.pid}`;
  const url = await createDatabase(t, `CREATE ROLE ${owner};\n${(await dumpOf("b1a1582")).replaceAll(/OWNER TO \w+/g, `OWNER TO ${owner}`)}${roles}`);
  const fresh = await createDatabase(
    t,
    `CREATE SCHEMA streamld AUTHORIZATION ${owner}; SET ROLE ${owner}; ${await printedSql()} RESET ROLE; ${roles}`,
  );
  t.after(() => psqlOk(sharedServer(), `DROP ROLE ${owner}`));

  await command(["migrate", url]);

  assert.deepEqual(await schemaOf(url), await schemaOf(fresh));
});

test("the updates can be repeated on a current store that has lost its revision", async (t) => {
  const url = await createDatabase(t, await printedSql("--roles"));
  const expected = await schemaOf(url);
  await psqlOk(url, "COMMENT ON TABLE streamld.meta IS NULL");

  await command(["migrate", url]);

  assert.deepEqual(await schemaOf(url), expected);
});

test("neither a gateway, `migrate` nor the printed script changes a store with a higher revision", async (t) => {
  const { db, url } = await openStore(t);
  await db.run("COMMENT ON TABLE streamld.meta IS 'revision 1000'; ALTER FUNCTION streamld.sweep COST 7");
  const expected = await schemaOf(url);

  const gateway = await startGateway(t, { store: url });
  await publish(gateway, "s", 1);
  await gateway.stop();
  await command(["migrate", url]);
  await psqlOk(url, await printedSql("--additions"));

  assert.deepEqual(await schemaOf(url), expected);
});

test("a gateway that cannot update the store warns, and works before and after the owner migrates", async (t) => {
  // A dump can omit the revision, which is a comment.
  const url = await createDatabase(t, `${await dumpOf("59946ef1")}${roles} COMMENT ON TABLE streamld.meta IS NULL;`);
  const gateway = await startGateway(t, { store: asGateway(url) });
  await logs(gateway, /functions of an earlier version.*streamld migrate/);
  const reader = await openSse(gateway, "/events?prefix=new.");
  await reader.named("position");
  async function assertWorks(stream) {
    for (const n of [1, 2, 3]) {
      await publish(gateway, stream, `"${stream} ${n}"`);
      assert.ok((await reader.message()).data.includes(`"${stream} ${n}"`));
    }
    await setRule(gateway, stream, { count: 1 });
    const isSwept = "SELECT array_agg(sequence) = '{3}' FROM streamld.event JOIN streamld.stream ON id = stream_id WHERE name = $1";
    await withSql(url, (db) => until(() => db.value(isSwept, [stream]), `${stream} is trimmed and swept`));
  }

  await assertWorks("new.before");
  await assertDenseChart(gateway);
  await command(["migrate", url]);
  await assertWorks("new.after");

  reader.close();
  await gateway.stop();
});

test("a gateway that cannot update a store before revision 4 does not start until the owner migrates", async (t) => {
  const url = await createDatabase(t, (await dumpOf("22965a4e")) + roles);

  const { code, stderr } = await runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", asGateway(url)]);

  assert.equal(code, 1);
  assert.match(stderr, /before 0.2.0; run `streamld migrate STORE`/);
  await command(["migrate", url]);
  await publish(await startGateway(t, { store: asGateway(url) }), "s", 1);
});

test("a running gateway names the remedy if a restore removes functions that it needs", async (t) => {
  const url = await createDatabase(t, roles);
  const gateway = await startGateway(t, { store: url, args: ["--poll-interval", "100ms"] });

  await psqlOk(url, "DROP FUNCTION streamld.read_entries; COMMENT ON TABLE streamld.meta IS 'revision 3'");

  await logs(gateway, /before 0.2.0; run `streamld migrate STORE`/);
  await command(["migrate", url]);
  await ready(gateway);
  await publish(gateway, "s", 1);
});

test("an updated store keeps the objects that version 0.4.0 needs during a rolling upgrade", async (t) => {
  const url = await createDatabase(t, (await dumpOf("59946ef1")) + roles);

  assert.match(await command(["migrate", url]), /updated/);

  assert.equal(await psqlOk(url, "SELECT count(*) FROM pg_trigger WHERE tgname = 'reject_format_1'"), "5");
  assert.equal(await psqlOk(url, "SELECT count(*) FROM streamld.read_journal(0, '', 0)"), "1");
});

test("psql prepares every query file with each combination of its variables", async (t) => {
  const { db, url } = await openStore(t);
  await db.run("CREATE TABLE item (id int PRIMARY KEY)");
  await command(["capture", url, "item", "--columns", "*"]);

  const files = readdirSync(new URL("..", sources), { recursive: true }).filter((file) => /^(?!sql\/|capture\/).*\.sql$/.test(file));
  assert.ok(files.includes("read/read_pages.sql"));
  for (const file of files) {
    // psql reads this from its input, so it would look for an included file in the current directory.
    const sql = read(sources, `../${file}`).replace(/^\\ir \.\.\/sql\/(.*)$/gm, (_, name) => read(sources, name));
    let variants = [`${sql}\nDEALLOCATE ${file.match(/(\w+)\.sql$/)[1]};\n`];
    for (const name of new Set(sql.match(/(?<=^\\if :)\w+/gm)))
      variants = variants.flatMap((variant) => ["on", "off"].map((value) => `\\set ${name} ${value}\n${variant}`));
    await assert.doesNotReject(psqlOk(url, variants.join("")), file);
  }
});
