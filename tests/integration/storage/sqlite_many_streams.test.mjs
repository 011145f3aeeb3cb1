// engines: sqlite
// builds: broad release
//
// The staging table grows while very many streams receive events. That must lose no event, and keep no erased one.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, readAll } from "../../support/http.mjs";
import { namedBlock } from "../../support/named_block.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { runOk } from "../../support/run.mjs";

const streams = streamNames("s", 20_000);

async function publishAll(gateway, lines) {
  const { status, text } = await publishMany(gateway, lines);
  assert.ok(status < 300, text);
}

/** Publishes two events to `stream` among those of others. The second one is staged, and has a secret. */
async function stageSecret(gateway, stream) {
  for (const payload of ["public", "secret"])
    await publishAll(gateway, [{ streamId: stream, key: "1", payload }, ...eventsFor(streams.slice(0, 4000))]);
}

const countSecrets = (sql) =>
  sql("SELECT count(*) FROM (SELECT payload FROM streamld_staged_event UNION ALL SELECT payload FROM streamld_event) WHERE payload LIKE '%secret%'");

test("a store with 20,000 active streams is whole after a kill", async (t) => {
  const gateway = await startGateway(t);
  for (let round = 1; round <= 7; round += 1) await publishAll(gateway, eventsFor(streams, round));

  await gateway.kill9();
  await gateway.start();

  for (const stream of streams.filter((_, index) => index % 499 === 0))
    assert.deepEqual(
      (await readAll(gateway, stream)).map(({ payload }) => payload),
      [1, 2, 3, 4, 5, 6, 7],
    );
  const { code, stdout } = await runToEnd(["verify", gateway.store]);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /140,?000/);
});

test("the manual's VACUUM under a running gateway loses no staged event", async (t) => {
  const gateway = await startGateway(t);
  const { sql } = captureTools(gateway);
  await stageSecret(gateway, "private");
  await call(gateway, "DELETE", at("private"));

  const recipe = namedBlock("docs/operations/retention.md", "vacuum");
  await runOk("sh", "-c", recipe.replace("streamld.db", gateway.store.replace("sqlite:", "")));

  await publishAll(gateway, eventsFor(streams.slice(0, 4000)));
  assert.equal(await sql("SELECT count(*) FROM streamld_publish"), "12000");
});

test("--drop-history removes the staged copy of an earlier event", async (t) => {
  const gateway = await startGateway(t);
  const { sql, capture } = captureTools(gateway);
  await stageSecret(gateway, "orders");
  await sql("CREATE TABLE orders (id INTEGER PRIMARY KEY); INSERT INTO orders VALUES (1)");

  await capture("orders", "--stream", "orders", "--drop-history", "--columns", "*");

  assert.equal(await countSecrets(sql), "0");
});
