// An upstream that contradicts what a mirror holds.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "./support/gateway.mjs";
import { assertSequences, fill, publish, readAll } from "./support/http.mjs";
import { exported, level, logs, shows, startMirror } from "./support/mirrors.mjs";
import { renewEpochs } from "./support/restore.mjs";
import { bySql, deleteStream } from "./support/retention.mjs";
import { publishBySql } from "./support/sql_publisher.mjs";

test("after a restore the copy is refused until it is deleted, and other streams go on", async (t) => {
  const origin = await startGateway(t);
  await fill(origin, "s", 3);
  const edge = await startMirror(t, origin);
  await level(edge, origin);

  await renewEpochs(origin);
  await publish(origin, "s", 4);
  await logs(edge, /stream refused: upstream has another epoch.*empty store.*stream=s /);
  await publish(origin, "new", 1);

  await level(edge, origin, "new");
  await shows(edge, "refused_streams", 1);
  assertSequences(await readAll(edge, "s"), 1, 3);
  await deleteStream(edge, "s");
  await shows(edge, "refused_streams", 0);
  assertSequences(await readAll(edge, "s"), 4, 4);
});

test("a copy with other events stays refused when upstream passes its head", async (t) => {
  const origin = await startGateway(t);
  await fill(origin, "s", 3);
  const edge = await startMirror(t, origin);
  await level(edge, origin);

  await publishBySql(edge, "s", '"here"');
  await logs(edge, /upstream has fewer events/);
  await fill(origin, "s", 3);

  await logs(edge, /upstream has another event/);
  await edge.kill9();
  await edge.start();
  await logs(edge, /upstream has another event/);
  assertSequences(await readAll(edge, "s"), 1, 4);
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
  await logs(edge, /a stream of its own/);
  assert.deepEqual(await exported(edge), before);
});

test("a copy stops before an event whose row upstream has lost", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s", 5);
  await bySql(origin, { sqlite: "DELETE FROM streamld_event WHERE id & 255 = 3;" });
  await fill(origin, "whole", 5);

  const edge = await startMirror(t, origin);

  await logs(edge, /stream refused: upstream lacks an event/);
  await level(edge, origin, "whole");
  assertSequences(await readAll(edge, "s"), 1, 2);
});
