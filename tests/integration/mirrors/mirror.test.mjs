// engines: sqlite postgres
// builds: quick asan tsan
//
// What a mirror copies, and what its clients may do.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertSequences, at, call, fill, publish, readAll } from "../../support/http.mjs";
import { exported, level, onceSurveyed, ready, shows, startMirror } from "../../support/mirrors.mjs";
import { eventsFor, publishMany } from "../../support/publish_many.mjs";
import { bySql, deleteStream, saveOffset, setRule, trimmedTo } from "../../support/retention.mjs";
import { openSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

async function publishEachKind(origin, stream) {
  await publish(origin, stream, '{\r\n "n": 1.10,\n "n": 2 }', { query: "?key=%C3%A4%22&snapshot=true" });
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
  await publish(origin, stream, bytes, { headers: { "content-type": "image/png" } });
  await publish(origin, stream, "", { query: "?key=k&tombstone=true" });
  await publish(origin, stream, "2", { headers: { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/shop", "ce-type": "sold" } });
  const tooDeep = "[".repeat(70) + "]".repeat(70);
  await bySql(origin, {
    sqlite: `INSERT INTO streamld_publish (stream, payload) VALUES ('${stream}', '${tooDeep}');`,
    postgres: `SELECT streamld.publish('${stream}', '${tooDeep}');`,
  });
  await publish(origin, stream, "1", { query: "?close=true" });
}

test("old and live events arrive byte for byte, also in another engine", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await publishEachKind(origin, "old/ü");
  await fill(origin, "long", 4500, 7);
  await call(origin, "PUT", at("empty"));
  const edge = await startMirror(t, { base: `${origin.ws}/replication` }, onceSurveyed);
  await level(edge, origin);

  await publishEachKind(origin, "live");

  await level(edge, origin);
  assert.deepEqual(await exported(edge), await exported(origin));
  assert.deepEqual(await readAll(edge, "live"), await readAll(origin, "live"));
  await shows(edge, "events_total", 4505);
  await shows(edge, "lag_events", 0);
});

test("its readers hear events, deletions and ends live", async (t) => {
  const origin = await startGateway(t);
  const edge = await startMirror(t, origin, onceSurveyed);
  await shows(edge, "connected", 1);

  await withWs(edge, "?stream=gone&stream=ends", async (reader) => {
    await publish(origin, "gone", 7);
    assert.equal((await reader.next()).event.payload, 7);
    await deleteStream(origin, "gone");
    assert.equal((await reader.next()).reason, "epoch");
    await publish(origin, "ends", 8);
    assert.equal((await reader.next()).event.payload, 8);
    await call(origin, "POST", at("ends", "/events?close=true"));
    assert.equal((await reader.next())["@type"], "StreamEnded");
  });
});

test("it follows what happened while it was away, and trims without an event", async (t) => {
  const origin = await startGateway(t);
  for (const stream of ["gap", "gone", "again", "trimmed"]) await fill(origin, stream, 3);
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  await edge.stop();
  await fill(origin, "gap", 7, 8);
  for (const stream of ["gone", "again"]) {
    await publish(origin, stream, 4);
    await deleteStream(origin, stream);
  }
  await publish(origin, "again", 5);

  await edge.start();
  await level(edge, origin);
  await call(origin, "DELETE", at("trimmed", "/events?through=2"));

  await level(edge, origin);
  await shows(edge, "gaps_total", 1);
  assert.deepEqual(await exported(edge), await exported(origin));
  assert.equal((await call(edge, "GET", at("gap", "/events?after=3&wait=1"))).json.reason, "trimmed");
});

test("copies are read-only at each door, and all else is the mirror's own", async (t) => {
  const origin = await startGateway(t);
  for (const stream of ["a.1", "b", "other"]) await fill(origin, stream, 3);
  const edge = await startMirror(t, origin, ["--mirror-stream", "a.*", "--mirror-stream", "b", "--durable-streams", "/ds"]);
  await shows(edge, "events_total", 6);

  for (const request of ["POST /streams/b/events", "POST /streams/b/events?close=true", "PUT /streams/a.new", "POST /ds/b", "PUT /ds/a.new"])
    assertProblem(await call(edge, ...request.split(" ")), 403, "forbidden", request);
  assert.match(assertProblem(await publishMany(edge, eventsFor(["local", "b"])), 403, "forbidden").detail, /^line 2: `b` is read-only/);
  await withWs(edge, "", async (client) => assert.match((await client.ask({ "@type": "Publish", stream: "b", payload: 1 })).detail, /read-only/));
  assertProblem(await call(edge, "GET", at("b", "?sync=true")), 400, "invalid-parameter");
  assert.equal(await publish(edge, "other", 1), 1);
  await saveOffset(edge, "b", "billing", 2);
  await setRule(edge, "b", { count: 1 });
  await trimmedTo(edge, "b", 1);
  await deleteStream(edge, "a.1");
  await publish(origin, "a.1", 4);
  await shows(edge, "events_total", 7);
  assertSequences(await readAll(edge, "a.1"), 4, 4);
});

test("a reader that is ahead of the copy waits for it, but not for ever", async (t) => {
  const origin = await startGateway(t);
  const patient = await startMirror(t, origin, ["--mirror-ahead-wait", "60s"]);
  const hasty = await startMirror(t, origin, ["--mirror-ahead-wait", "200ms"]);

  await ready(hasty);
  const opening = openSse(patient, at("s", "/events?after=2"));
  assert.equal((await call(hasty, "GET", at("s", "/events?after=2&wait=1"))).json.reason, "ahead");
  await fill(origin, "s", 3);

  const reader = await opening;
  assert.equal((await reader.message()).frame.cursor, 3);
  reader.close();
});
