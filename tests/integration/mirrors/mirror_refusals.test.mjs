// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// An upstream that contradicts what a mirror holds.

import assert from "node:assert/strict";
import { copyFileSync, rmSync } from "node:fs";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertSequences, at, call, fill, publish, readAll, subscriptionCount } from "../../support/http.mjs";
import { exported, level, logs, shows, startAgain, startMirror, succeeds } from "../../support/mirrors.mjs";
import { bySql, deleteStream } from "../../support/retention.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { until } from "../../support/wait.mjs";

test("an origin that reuses numbers in the same epoch is refused until it renews its epochs", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 3);
  await succeeds("backup", origin.path, `${origin.path}.backup`);
  await publish(origin, "s", '"lost"');
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  const waiting = call(edge, "GET", at("s", "/events?after=4&wait=50"), { fresh: true });
  await until(async () => (await subscriptionCount(edge, "s")) === 1, "a reader");

  await origin.stop();
  for (const suffix of ["-wal", "-shm"]) rmSync(origin.path + suffix, { force: true });
  copyFileSync(`${origin.path}.backup`, origin.path);
  await succeeds("restore", "--keep-epochs", origin.path); // The origin cannot detect the restore of a disk's snapshot either.
  await startAgain(origin);
  await logs(edge, /upstream has fewer events.*streamld restore/);
  // The copy is stale at once, and the next survey ends its subscriptions.
  const first = await waiting;
  assertProblem(first.json.stale ? await call(edge, "GET", at("s", "/events?after=4&wait=50")) : first, 503, "store-unavailable");
  await fill(origin, "s", 3);
  await logs(edge, /upstream has a different event/);
  await edge.kill9();
  await edge.start();
  await logs(edge, /upstream has a different event/);
  assertSequences(await readAll(edge, "s"), 1, 4);
  assertProblem(await call(edge, "GET", at("s", "/events?wait=50")), 503, "store-unavailable");

  await origin.stop();
  await succeeds("restore", origin.path);
  await startAgain(origin);
  await level(edge, origin);
  await shows(edge, "refused_streams", 0);
  assert.deepEqual(await exported(edge), await exported(origin));
});

test("copies are kept if upstream is replaced by an empty store", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 3);
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  await origin.stop();

  await startGateway(t, { engine: "sqlite", args: ["--listen", `127.0.0.1:${origin.port}`] });

  await logs(edge, /cannot mirror the stream: the upstream has no such stream/);
  assertSequences(await readAll(edge, "s"), 1, 3);
});

test("a copy that was published to by SQL becomes the store's own stream", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 3);
  const edge = await startMirror(t, origin);
  await level(edge, origin);

  await publishBySql(edge, "s", '"here"');
  await fill(origin, "s", 3);

  await logs(edge, /a local stream with the same name/);
  assert.equal((await readAll(edge, "s")).at(-1).payload, "here");
});

test("a store's own streams are never replaced or deleted", async (t) => {
  const [origin, edge] = [await startGateway(t), await startGateway(t)];
  for (const stream of ["trimmed", "deleted", "unknown"]) await fill(edge, stream, 2);
  for (const stream of ["trimmed", "deleted"]) await fill(origin, stream, 9, 5);
  await deleteStream(origin, "deleted");
  await edge.stop();
  const before = await exported(edge);

  await edge.start("--mirror", origin.base);

  await shows(edge, "refused_streams", 3);
  assert.match((await call(edge, "GET", "/streamld/status")).text, /does not copy 3 streams/);
  await logs(edge, /a local stream with the same name/);
  assert.deepEqual(await exported(edge), before);
});

test("a copy stops before an event whose row upstream has lost", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 5);
  await bySql(origin, { sqlite: "DELETE FROM streamld_event WHERE id & 255 = 3;" });
  await fill(origin, "whole", 5);

  const edge = await startMirror(t, origin);

  await logs(edge, /cannot mirror the stream: an event is missing on the upstream/);
  await level(edge, origin, "whole");
  assertSequences(await readAll(edge, "s"), 1, 2);
});
