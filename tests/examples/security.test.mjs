// engines: sqlite
// builds: release
//
// docs/operations/security.md

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { until } from "../support/wait.mjs";

const path = "docs/operations/security.md";

test("the security page sets up tokens, CORS and TLS", async (t) => {
  const page = await openManualPage(t, path);
  await page.run({ until: "Enable TLS" });
  const grants = await page.shell("awk 'NR < 3 { print $2 }' tokens");
  assert.equal(grants, '{"publish":["orders.*"]}\n{"subscribe":["orders.*"],"consumers":["billing"]}\n');

  assert.equal(await page.shell("streamld read orders.eu --format payload --token-file admin.token"), '{"id":1}\n');

  const worker = `-H "Authorization: Bearer $(awk 'NR == 2 { print $1 }' tokens)"`;
  const saveOffset = (consumer) =>
    page.shell(`curl -s -o /dev/null -w '%{http_code}' ${worker} -X PUT --json '{"offset":1}' ${page.url()}/streams/orders.eu/consumers/${consumer}`);
  assert.equal(await saveOffset("billing"), "200");
  assert.equal(await saveOffset("mailer"), "403");

  const listStreams = (options) => page.shell(`curl -s -o /dev/null -w '%{http_code}' ${options} ${page.url()}/streams`);
  assert.equal(await listStreams(""), "401");
  assert.equal(await listStreams(`${worker} -H 'Origin: https://app.example'`), "200");
  assert.equal(await listStreams(`${worker} -H 'Origin: https://other.example'`), "403");

  await page.run();
  const url = `${page.url(8443, "localhost").replace("http", "https")}/streams/orders.eu/events`;
  const response = await page.shell(`curl --cacert fullchain.pem --oauth2-bearer "$PUBLISHER" --json '{"id":2}' ${url}`);
  assert.deepEqual(JSON.parse(response), { stream: "orders.eu", sequence: 2 });
});

/** Starts a gateway and its mirror, publishes a secret with `publish`, and checks that `remove` deletes it from both. */
async function removeSecret(t, publish, remove) {
  const page = await openManualPage(t, path);
  await page.start("gateway", "streamld serve");
  await page.shell(publish);
  await page.start(
    "mirror",
    `streamld serve --store mirror.db --listen ${new URL(page.url(8081)).host} --mirror ${page.url()} --mirror-survey 200ms`,
  );
  const hasSecret = async (store) => {
    const lines = await page.shell(`streamld export ${store}`);
    return lines.includes("hunter2");
  };
  await until(() => hasSecret("mirror.db"), "the mirror has the secret");

  await page.shell(remove);

  for (const store of ["streamld.db", "mirror.db"]) await until(async () => !(await hasSecret(store)), `${store} lacks the secret`);
  return page;
}

test("a trim removes a secret that a consumer has not read, and a reader before it gets a gap", async (t) => {
  const publish = `seq 40 | streamld publish orders --ndjson; streamld publish orders '"hunter2"' 42; streamld consumers orders billing --reset 1`;

  const page = await removeSecret(t, publish, namedBlock(path, "trim"));

  assert.equal(await page.shell("streamld read orders --last 1 --format payload"), "42\n");
  assert.match(await (await fetch(`${page.url()}/streams/orders/events?after=40`)).text(), /GapSignal/);
});

for (const [name, correction, rows] of [
  ["a new value", "streamld publish prices 2 --key tea", "1\n2\n"],
  ["a tombstone", `curl -f -X POST "$STREAMLD_URL/streams/prices/events?key=tea&tombstone=true"`, "1\nnull\n"],
]) {
  test(`${name} and a compaction remove a secret, and keep the other rows`, async (t) => {
    const publish = `streamld publish prices 1 --key milk; streamld publish prices '"hunter2"' --key tea`;

    const page = await removeSecret(t, publish, `${correction}\n${namedBlock(path, "compact")}`);

    assert.equal(await page.shell("streamld read prices --latest --format payload"), rows);
  });
}

test("--drop-history removes a secret from a captured stream", async (t) => {
  const sql = (statements) => `sqlite3 -cmd '.timeout 5000' streamld.db "${statements}"`;
  const create = sql("CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT); INSERT INTO notes VALUES (1, 'a'), (2, 'hunter2')");
  const correct = sql("UPDATE notes SET body = 'b' WHERE id = 2");
  const capture = "streamld capture streamld.db notes";

  const page = await removeSecret(t, `${create}; ${capture} --columns id,body`, `${correct}; ${capture} --drop-history`);

  assert.equal(await page.shell("streamld read notes --latest --format payload"), '{"id":1,"body":"a"}\n{"id":2,"body":"b"}\n');
});
