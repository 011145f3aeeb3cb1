// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// When a mirror reports its streams as stale, and when that ends.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenOf } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { level, oftenSurveyed, onceSurveyed, ready, startAgain, startMirror } from "../../support/mirrors.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { capturedTable } from "../../support/staleness.mjs";
import { until } from "../../support/wait.mjs";
import { MirrorLink } from "./support/mirror_link.mjs";

const args = ["--poll-interval", "50ms", "--capture-repair", "off"];

/** Whether a new subscriber is told that its source is stale. */
const isStale = (gateway, source, headers = gateway.headers) =>
  withSse(gateway, `/events?safe=true&${source}`, { headers }, async (reader) => (await reader.next()).event === "staleness");

const untilStale = (gateway, source, stale = true) => until(async () => (await isStale(gateway, source)) === stale, `${source} has stale: ${stale}`);

async function subscribe(t, gateway, source) {
  const reader = await openSse(gateway, `/events?safe=true&${source}`, { headers: gateway.headers });
  t.after(() => reader.close());
  return reader;
}

/** Returns the number of events that precede the next staleness signal, which must have this value. */
async function eventsBefore(reader, stale) {
  for (let count = 0; ;) {
    const message = JSON.parse((await reader.next()).data);
    if (message.event?.payload) count += 1;
    if (message["@type"] !== "Staleness") continue;
    assert.equal(message.stale, stale);
    return count;
  }
}

test("staleness passes through a chain, and ends after a repair that needs several responses", async (t) => {
  const origin = await startGateway(t, { args });
  const table = await capturedTable(origin, "prices");
  const edge = await startMirror(t, await startMirror(t, origin, onceSurveyed), onceSurveyed);
  await ready(edge);
  const readers = [await subscribe(t, edge, "stream=prices"), await subscribe(t, edge, "match=pr*")];
  const { etag } = (await call(edge, "GET", at("prices"))).headers;

  await table.drop();

  for (const reader of readers) await eventsBefore(reader, true);
  assert.equal((await call(edge, "GET", at("prices"), { headers: { "if-none-match": etag } })).json.stale, true);
  assert.equal((await call(edge, "GET", "/streams")).json.streams[0].stale, true);
  assert.equal(await isStale(edge, "match=other*"), false);

  const { sql, capture } = captureTools(origin);
  await sql(`CREATE TABLE prices (id integer PRIMARY KEY, price bigint);
    WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 9000) INSERT INTO prices SELECT id, 2 FROM n`);
  await capture("prices", "--columns", "id,price");
  for (const reader of readers) assert.equal(await eventsBefore(reader, false), 9000);
});

test("the store keeps the state for a restart and for a disconnected gateway, but not for a promoted one", async (t) => {
  const origin = await startGateway(t, { args });
  const table = await capturedTable(origin, "prices");
  await fill(origin, "log", 1);
  await table.drop();
  const edge = await startMirror(t, origin, onceSurveyed);
  await ready(edge);
  const unreachable = await MirrorLink.open(t, origin, { answerBytesMax: 1 });
  await origin.stop();
  await edge.kill9();

  await edge.start();
  const second = await startMirror(t, unreachable, onceSurveyed, { store: edge.store });

  for (const mirror of [edge, second]) assert.deepEqual([await isStale(mirror, "stream=log"), await isStale(mirror, "stream=prices")], [false, true]);
  assert.equal(await isStale(await startGateway(t, { store: edge.store }), "match=*"), false);
  await startAgain(origin);
  await table.repair(2);
  for (const mirror of [edge, second]) await untilStale(mirror, "match=*", false);
});

test("all mirrored names are stale until the first copy is complete", async (t) => {
  const origin = await startGateway(t);
  await fill(origin, "a.1", 9000);
  await origin.stop();
  const middle = await startMirror(t, origin, [...onceSurveyed, "--mirror-stream", "a.*"]);
  const edge = await startMirror(t, middle, [...onceSurveyed, "--shards", "2"]);
  for (const source of ["stream=a.unknown", "match=*", "match=*.1"]) assert.equal(await isStale(middle, source), true, source);
  for (const source of ["stream=b.1", "match=b.*"]) assert.equal(await isStale(middle, source), false, source);
  const reader = await subscribe(t, edge, "stream=a.1");
  await eventsBefore(reader, true);

  await startAgain(origin);

  await ready(edge);
  assert.equal(await isStale(edge, "match=*"), false);
  assert.equal(await eventsBefore(reader, false), 9000);
});

test("a pattern that is added later has its own first copy", async (t) => {
  const origin = await startGateway(t);
  await fill(origin, "b.1", 3);
  const edge = await startMirror(t, origin, [...onceSurveyed, "--mirror-stream", "a.*"]);
  await ready(edge);
  for (const gateway of [edge, origin]) await gateway.stop();

  await edge.start("--mirror-stream", "b.*");

  assert.deepEqual([await isStale(edge, "match=a.*"), await isStale(edge, "match=b.*")], [false, true]);
  await startAgain(origin);
  await untilStale(edge, "match=b.*", false);
  assert.equal((await streamInfo(edge, "b.1")).head, 3);
});

test("a copy is stale while the token cannot read it, and only its readers learn that", async (t) => {
  const grants = { all: { subscribe: ["t.*"] }, a: { subscribe: ["t.a"] }, b: { subscribe: ["t.b"] }, none: { subscribe: ["x"] } };
  const origin = await startClosedGateway(t, grants);
  for (const stream of ["t.a", "t.b"]) await fill(origin, stream, 1);
  const file = operatorFile(tokenOf("all"), t);
  const edge = await startClosedGateway(t, grants, [
    "--mirror",
    origin.base,
    "--mirror-stream",
    "t.*",
    "--mirror-token-file",
    file,
    ...oftenSurveyed,
  ]);
  await ready(edge);
  const reader = await subscribe(t, edge, "stream=t.a");

  writeFileSync(file, tokenOf("a"));
  origin.revoke("all");
  await untilStale(edge, "stream=t.b");
  assert.deepEqual([await isStale(edge, "match=t.*", as("a")), await isStale(edge, "match=t.*", as("b"))], [false, true]);
  await publish(origin, "t.a", 2);
  await level(edge, origin, "t.a");

  origin.revoke("a");
  assert.equal(await eventsBefore(reader, true), 1, "replacing the token did not make t.a stale");
  await publish(origin, "t.a", 3);
  writeFileSync(file, tokenOf("tester"));
  assert.equal(await eventsBefore(reader, false), 1);
  await untilStale(edge, "match=*", false);

  writeFileSync(file, tokenOf("none"));
  origin.revoke("tester");
  await eventsBefore(reader, true);
});

test("a stale template covers its tenants, as far as the token and the patterns reach", async (t) => {
  const origin = await startClosedGateway(
    t,
    { eu: { subscribe: ["*.eu"] }, us: { subscribe: ["orders.us"] }, news: { subscribe: ["news.*"] } },
    args,
  );
  const { sql, capture } = captureTools(origin);
  await sql("CREATE TABLE orders (id integer PRIMARY KEY, tenant text); INSERT INTO orders VALUES (1, 'eu'), (2, 'us')");
  await capture("orders", "--stream", "orders.{tenant}", "--columns", "*");
  const edge = await startMirror(t, origin, [...onceSurveyed, "--mirror-token-file", operatorFile(tokenOf("eu"), t)]);
  await ready(edge);

  await sql("DROP TABLE orders");

  for (const source of ["stream=orders.eu", "stream=orders.new.eu", "match=orders.*"]) await untilStale(edge, source);
  for (const source of ["stream=orders.us", "stream=bills.eu"]) assert.equal(await isStale(edge, source), false, source);
  const listed = async (role, question) =>
    JSON.parse((await call(origin, "POST", "/streamld/mirror", { headers: as(role), body: JSON.stringify(question) })).text).stale;
  await until(() => listed("us", { match: ["*"], staleDigest: "" }), "the upstream lists a stale stream");
  assert.deepEqual(await listed("us", { match: ["*"], staleDigest: "" }), ["orders.us"]);
  assert.equal(await listed("news", { match: ["*"], staleDigest: "" }), undefined);
  assert.equal(await listed("tester", { match: ["news.*"], staleDigest: "" }), undefined);
});
