// engines: sqlite postgres
// builds: broad asan release
// extended: asan
//
// The events that `streamld capture --drop-history` or another process has deleted are in no later read or backup.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { startMirror } from "../../support/mirrors.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

const secret = new RegExp(`withheld|${Buffer.from("withheld").toString("hex")}`, "i");
const numbers = (count) => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;

for (const isServing of [true, false])
  test(`--drop-history leaves no hidden value and no private key ${isServing ? "beside" : "without"} a gateway`, async (t) => {
    const gateway = await startGateway(t);
    const { sql, capture, dump } = captureTools(gateway);
    if (!isServing) await gateway.stop();
    await sql(`CREATE TABLE users (id text PRIMARY KEY, card text, private boolean);
      ${numbers(3000)} INSERT INTO users SELECT 'withheld-' || i, 'withheld', true FROM n;
      INSERT INTO users VALUES ('public', '${"withheld".repeat(5000)}', false)`);
    await capture("users", "--columns", "*");
    await capture("users", "--columns", "id", "--where", "private=false", "--keep-history");
    await sql("DELETE FROM users WHERE private; UPDATE users SET card = NULL");
    assert.ok(secret.test(await dump()));

    await capture("users", "--drop-history");

    assert.ok(!secret.test(await dump()), "the dump");
    if (!usesPostgres) {
      const backup = `${gateway.path}.backup`;
      assert.equal((await runToEnd(["backup", gateway.store, backup])).code, 0);
      assert.ok(!secret.test(readFileSync(backup, "latin1")), "the bytes of the backup");
    }
    if (!isServing) await gateway.start();
    const { events } = (await call(gateway, "GET", at("users", "/events?from=latest"))).json;
    assert.deepEqual(
      events.map(({ key, payload }) => [key, payload]),
      [["public", { id: "public" }]],
    );
  });

test("a mirror removes its copies of the history", async (t) => {
  const upstream = await startGateway(t);
  const { sql, capture } = captureTools(upstream);
  await sql("CREATE TABLE users (id text PRIMARY KEY, card text); INSERT INTO users VALUES ('public', 'withheld'), ('withheld', '')");
  await capture("users", "--columns", "*");
  const mirror = await startMirror(t, upstream);
  const hasSecret = async () => secret.test(await captureTools(mirror).dump());
  await until(hasSecret, "the copy");

  await capture("users", "--columns", "id", "--where", "id=public", "--drop-history");

  await until(async () => !(await hasSecret()), "the mirror's sweep");
  assert.equal((await call(mirror, "GET", at("users", "/events?from=latest"))).json.events.length, 1);
});

test("an idle gateway removes the rows that a command has trimmed", async (t) => {
  const gateway = await startGateway(t);
  const { sql } = captureTools(gateway);
  const [publish, events] = usesPostgres
    ? ["SELECT count(streamld.publish('log', '1'))", "streamld.event"]
    : ["INSERT INTO streamld_publish (stream, payload) SELECT 'log', '1'", "streamld_event"];
  await sql(`${numbers(5000)} ${publish} FROM n`);

  assert.equal((await runToEnd(["trim", "log", "--keep", "1", "--yes", "--store", gateway.store])).code, 0);

  await until(async () => (await sql(`SELECT count(*) FROM ${events}`)) === "1", "the sweep");
});
