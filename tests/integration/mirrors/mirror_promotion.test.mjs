// engines: sqlite postgres
// builds: broad asan
//
// A mirror's store that takes writes of its own.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, call, fill, publish, readAll, streamInfo } from "../../support/http.mjs";
import { exported, level, oftenSurveyed, shows, startMirror, succeeds } from "../../support/mirrors.mjs";
import { connectReaders } from "../../support/restore.mjs";
import { bySql } from "../../support/retention.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { withWs } from "../../support/websocket.mjs";

const close = (gateway, stream) => call(gateway, "POST", at(stream, "/events?close=true"));
const closeBySql = (gateway, stream) =>
  bySql(gateway, { sqlite: `INSERT INTO streamld_close (stream) VALUES ('${stream}');`, postgres: `SELECT streamld.close('${stream}');` });

const writes = {
  http: (gateway, stream) => publish(gateway, stream, 1),
  websocket: (gateway, stream) => withWs(gateway, "", (client) => client.ask({ "@type": "Publish", stream, payload: 1 })),
  sql: (gateway, stream) => publishBySql(gateway, stream, "1"),
  close,
  "sql-close": closeBySql,
};

test("the first local write gives a copy a new epoch, and nothing else does", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  for (const stream of ["read", "ended", ...Object.keys(writes)]) await fill(origin, stream, 10);
  await close(origin, "ended");
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  await edge.stop();
  const promoted = await startGateway(t, { store: edge.store });
  const { next: position } = (await call(promoted, "GET", "/events?match=*&limit=1000")).json;

  for (const [stream, write] of Object.entries(writes)) {
    const { epoch } = await streamInfo(origin, stream);
    const readers = await connectReaders(t, promoted, stream, 1);
    await write(promoted, stream);
    if (!stream.endsWith("close")) for (const { next } of readers) assert.equal((await next).reason, "epoch", stream);
    await Promise.all(readers.map(({ next }) => next));
    const renewed = (await streamInfo(promoted, stream)).epoch;
    assert.notEqual(renewed, epoch, stream);
    assert.equal((await call(promoted, "GET", at(stream, `/events?after=10&wait=1&epoch=${epoch}`))).json.reason, "epoch", stream);
    await write(promoted, stream);
    assert.equal((await streamInfo(promoted, stream)).epoch, renewed, stream);
  }

  assert.equal((await call(promoted, "POST", at("read", "/events"), { headers: { "if-match": '"3"' }, body: "1" })).status, 412);
  await close(promoted, "ended");
  await closeBySql(promoted, "ended");
  for (const stream of ["read", "ended"]) await level(promoted, origin, stream);
  assertSequences(await readAll(promoted, "http"), 1, 12);
  assert.equal((await call(promoted, "GET", `/events?match=*&limit=1000&after=${position}`)).json.events.length, 6);
  assert.doesNotMatch(promoted.stderr, /earlier state/);
  await succeeds("verify", promoted.store);
});

test("another mirror follows the promoted one, which never returns to the old origin's history", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  for (const stream of ["same", "longer"]) await fill(origin, stream, 7);
  const [first, second] = [await startMirror(t, origin), await startMirror(t, origin)];
  await level(first, origin);
  await first.stop();
  await fill(origin, "longer", 3);
  await level(second, origin);
  await second.stop();

  const promoted = await startGateway(t, { store: first.store });
  for (const stream of ["same", "longer"]) await fill(promoted, stream, 5);
  const follower = await startMirror(t, promoted, oftenSurveyed, { store: second.store });

  await level(follower, promoted);
  await shows(follower, "gaps_total", 1);
  const lines = await exported(promoted);
  assert.deepEqual(await exported(follower), lines);
  await promoted.stop();
  await first.start();
  await shows(first, "refused_streams", 2);
  assert.deepEqual(await exported(first), lines);
});
