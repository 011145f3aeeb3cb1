// engines: sqlite postgres
// builds: broad asan
//
// Mirrors of an origin that is restored from a backup.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { backUp, exported, level, onceSurveyed, shows, startMirror, succeeds } from "../../support/mirrors.mjs";
import { connectReaders } from "../../support/restore.mjs";
import { deleteStream, ruleOf, setRule } from "../../support/retention.mjs";

test("a chain of mirrors recovers, and only readers of streams that lost events get a gap", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "intact", 10);
  await fill(origin, "shortened", 5);
  const restore = await backUp(origin);
  await fill(origin, "shortened", 5);
  await fill(origin, "forgotten", 10);
  const middle = await startMirror(t, origin, onceSurveyed);
  const edge = await startMirror(t, middle, onceSurveyed);
  await level(edge, origin);
  const { epoch } = await streamInfo(edge, "intact");
  const readersOf = async (stream) => [...(await connectReaders(t, middle, stream, 1)), ...(await connectReaders(t, edge, stream, 1))];
  const intact = await readersOf("intact");
  const others = [...(await readersOf("shortened")), ...(await readersOf("forgotten"))];

  await restore();

  for (const { next } of others) assert.equal((await next).reason, "epoch");
  await publish(origin, "intact", '"new"');
  for (const { next } of intact) assert.match(JSON.stringify(await next), /"sequence":11,.*"payload":"new"/);
  await publish(origin, "shortened", 6);
  await publish(origin, "forgotten", 1);
  for (const mirror of [middle, edge]) {
    await level(mirror, origin);
    await shows(mirror, "gaps_total", 2);
    assert.deepEqual(await exported(mirror), await exported(origin));
    assert.equal((await call(mirror, "GET", at("intact", `/events?after=10&epoch=${epoch}`))).json.reason, "epoch");
    assert.doesNotMatch(mirror.stderr, /cannot mirror the stream|earlier state/);
    await succeeds("verify", mirror.store);
  }
});

test("a worker saves offsets with the previous epoch only while the copy continues that history", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  for (const stream of ["intact", "shortened"]) await fill(origin, stream, 2);
  const restore = await backUp(origin);
  await fill(origin, "shortened", 1);
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  const [intact, shortened] = [await streamInfo(edge, "intact"), await streamInfo(edge, "shortened")];
  const save = (gateway, stream, offset, { epoch }) =>
    call(gateway, "PUT", at(stream, "/consumers/worker"), { body: JSON.stringify({ offset, epoch }) });

  await restore();
  for (const stream of ["intact", "shortened"]) await fill(origin, stream, 2);
  await level(edge, origin);

  assert.notEqual((await streamInfo(edge, "intact")).epoch, intact.epoch);
  for (const offset of [2, 3]) assert.deepEqual((await save(edge, "intact", offset, intact)).json, { offset, advanced: true });
  assert.equal((await save(edge, "intact", 4, shortened)).json.reason, "epoch");
  assert.equal((await save(edge, "shortened", 3, shortened)).json.reason, "epoch");
  assert.equal((await save(origin, "intact", 2, intact)).json.reason, "epoch");

  await edge.stop();
  const promoted = await startGateway(t, { store: edge.store });
  await publish(promoted, "intact", 5);
  assert.equal((await save(promoted, "intact", 5, intact)).json.reason, "epoch");
});

test("a mirror that was stopped meanwhile finds every kind of difference", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  for (const stream of ["overtaken", "reopened", "undeleted", "closed", "trimmed"]) await fill(origin, stream, 3);
  await call(origin, "PUT", at("empty"));
  await call(origin, "POST", at("closed", "/events?close=true"));
  const restore = await backUp(origin);
  for (const stream of ["overtaken", "trimmed", "recreated"]) await fill(origin, stream, 2);
  await call(origin, "POST", at("reopened", "/events?close=true"));
  const edge = await startMirror(t, origin);
  await level(edge, origin);
  await deleteStream(origin, "undeleted");
  await level(edge, origin);
  await setRule(edge, "overtaken", { count: 100 });
  await edge.stop();

  await restore();
  for (const stream of ["overtaken", "recreated"]) await fill(origin, stream, 4);
  await call(origin, "DELETE", at("trimmed", "/events?through=2"));
  await edge.start();

  await level(edge, origin);
  await shows(edge, "gaps_total", 5);
  assert.deepEqual(await exported(edge), await exported(origin));
  assert.match(JSON.stringify(await ruleOf(edge, "overtaken")), /"count":100/);
  await succeeds("verify", edge.store);
});

test("readers of a pattern, and of another gateway of the store, learn of a rewind", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "s.intact", 1);
  await fill(origin, "s.shortened", 2);
  const restore = await backUp(origin);
  await fill(origin, "s.shortened", 8);
  const edge = await startMirror(t, origin);
  const other = await startGateway(t, { store: edge.store });
  await level(other, origin);
  const { next: position } = (await call(other, "GET", "/events?match=s.*&limit=100")).json;
  const readers = await connectReaders(t, other, "s.shortened", 1);

  await restore();

  for (const { next } of readers) assert.equal((await next).reason, "epoch");
  await level(other, origin);
  const { signals, events } = (await call(other, "GET", `/events?match=s.*&limit=100&after=${position}`)).json;
  assert.deepEqual(
    signals.map(({ stream, reason, head }) => [stream, reason, head]),
    [["s.shortened", "epoch", 0]],
  );
  assert.deepEqual(
    events.map(({ sequence }) => sequence),
    [1, 2],
  );
  const live = call(other, "GET", at("s.shortened", "/events?after=2&wait=50"), { fresh: true });
  await publish(origin, "s.shortened", 3);
  assert.equal((await live).json.events.length, 1);
  assert.doesNotMatch(edge.stderr + other.stderr, /earlier state/);
});

test("a rewound copy of a stream that was created again reports no loss", async (t) => {
  const origin = await startGateway(t, { engine: "sqlite" });
  await fill(origin, "again", 3);
  await deleteStream(origin, "again");
  await fill(origin, "again", 2);
  const restore = await backUp(origin);
  await fill(origin, "again", 2);
  const edge = await startMirror(t, origin);
  await level(edge, origin);

  await restore();

  await level(edge, origin);
  const { events, incomplete } = (await call(edge, "GET", at("again", "/events"))).json;
  assert.deepEqual([events.length, incomplete], [2, undefined]);
  await succeeds("verify", edge.store);
});
