// engines: sqlite postgres
// builds: quick release
//
// Export and import keep the order across streams, pattern positions and kept events.

import assert from "node:assert/strict";
import { test } from "node:test";
import { program, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { run } from "../../support/process.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { command, compact, deleteKey, exportOf, move, setKeys, table } from "../../support/transfer.mjs";
import { withWs } from "../../support/websocket.mjs";

const startPair = (t) => Promise.all([startGateway(t), startGateway(t)]);
const read = (gateway, after = "0") => patternReaders["an event stream"](gateway, "*", after);
const eventsAfter = async (gateway, after) => (await read(gateway, after)).items.map(brief).join(" ");

/** Publishes to the stream of each letter in turn, and returns the position after that. */
async function publishTo(gateway, letters) {
  for (const stream of letters) await publish(gateway, stream, "1");
  return (await read(gateway)).position;
}

async function assertGap(gateway, position) {
  const response = await call(gateway, "GET", `/events?match=*&after=${position}`);
  assert.equal(response.json.reason, "epoch", response.text);
}

test("every position resumes at the same place after a move", async (t) => {
  const [source, target] = await startPair(t);
  await publishTo(source, "cbadeab");
  await fill(source, "b", 4);
  const early = await read(source);
  for (const path of [at("d"), at("e"), at("b", "/events?through=3"), at("c", "/events?through=1")]) await call(source, "DELETE", path);
  await publish(source, "a", "1", { query: "?close=true" });
  await publishTo(source, "ec");

  await move(source, target);

  for (const { position } of [{ position: "0" }, ...early.items, ...(await read(source)).items])
    assert.deepEqual(await read(target, position), await read(source, position));
  for (const reader of Object.values(patternReaders))
    assert.deepEqual(await reader(target, "*", early.position), await reader(source, "*", early.position));
  await command(["verify", target.store]);
});

test("positions survive a second import, later writes, and a move back through another engine", async (t) => {
  const [source, target] = await startPair(t);
  const third = await startGateway(t, { engine: "sqlite" });
  const first = await publishTo(source, "ba");
  // On Postgres, these events have no position until something reads the journal.
  await source.stop();
  for (const stream of "cb") await publishBySql(source, stream, "1");
  await move(source, target);
  await source.start();
  const second = await publishTo(source, "a");
  await move(source, target);
  const own = await publishTo(target, "z");
  await move(target, third);
  await move(third, source);

  for (const gateway of [target, third, source]) {
    assert.equal(await eventsAfter(gateway, first), "c:1 b:2 a:2 z:1");
    assert.equal(await eventsAfter(gateway, second), "z:1");
    assert.equal(await eventsAfter(gateway, own), "");
  }
});

test("positions survive repeated imports from a source with active publishers and subscribers", async (t) => {
  const [source, target] = await startPair(t);
  await withWs(source, "", async (socket) => {
    await socket.ask({ match: "*", after: "0" });
    let isMoving = true;
    const publishers = [..."abcdef"].map(async (stream) => {
      for (let n = 0; isMoving && n < 300; n += 1) await publish(source, stream, "1", { headers: { "idempotency-key": `${n}` } });
    });
    for (let round = 0; round < 4; round += 1) await move(source, target);
    isMoving = false;
    await Promise.all(publishers);
  });
  await move(source, target);
  assert.deepEqual(await read(target), await read(source));
  assert.ok((await exportOf(target.store)) === (await exportOf(source.store)));
});

test("a position from after the export gets a gap, even when the target has caught up with its number", async (t) => {
  const [source, target] = await startPair(t);
  await publishTo(source, "a");
  await move(source, target);
  const late = await publishTo(source, "a");
  await publishTo(target, "xyz");
  await assertGap(target, late);
});

test("a target with its own events keeps the order and its own positions, and the source's get a gap", async (t) => {
  const [source, target] = await startPair(t);
  const foreign = await publishTo(source, "bab");
  const own = await publishTo(target, "z");
  await move(source, target);
  assert.equal(await eventsAfter(target, own), "b:1 a:1 b:2");
  await assertGap(target, foreign);
});

test("a write between two imports causes a gap", async (t) => {
  const [source, target] = await startPair(t);
  const first = await publishTo(source, "a");
  await move(source, target);
  await publish(target, "z", "1");
  const second = await publishTo(source, "cb");
  await move(source, target);
  assert.equal(await eventsAfter(target), "a:1 z:1 c:1 b:1");
  for (const position of [first, second]) await assertGap(target, position);
});

test("a target that is a physical copy of the source gives a gap once the two have diverged", async (t) => {
  const source = await startGateway(t, { engine: "sqlite" });
  await publishTo(source, "a");
  await command(["backup", source.store, `${source.path}.copy`]);
  await command(["restore", "--keep-epochs", `${source.path}.copy`]);
  const target = await startGateway(t, { store: `${source.path}.copy` });
  const first = await publishTo(source, "cb");
  await move(source, target);
  assert.equal(await eventsAfter(target, first), "");

  await publish(target, "z", "1");
  const second = await publishTo(source, "d");
  await move(source, target);

  await assertGap(target, second);
  await target.stop();
});

test("an export of a prefix keeps the order, but no positions", async (t) => {
  const [source, target] = await startPair(t);
  const position = await publishTo(source, ["s.b", "other", "s.a", "s.b"]);
  await move(source, target, "--stream", "s.");
  assert.equal(await eventsAfter(target), "s.b:1 s.a:1 s.b:2");
  await assertGap(target, position);
  await move(source, target);
  await assertGap(target, position);
});

test("a restore of the target invalidates the source's positions", async (t) => {
  const [source, target] = await startPair(t);
  const position = await publishTo(source, "a");
  await move(source, target);
  await command(["restore", target.store]);
  await assertGap(target, position);
});

test("a subscriber of the target receives the imported events in order and without a gap", async (t) => {
  const [source, target] = await startPair(t);
  await publishTo(source, "bab");
  await withWs(target, "", async (socket) => {
    await socket.ask({ match: "*", after: "0" });
    assert.equal((await socket.next())["@type"], "CaughtUp");
    await move(source, target);
    for (const expected of ["b:1", "a:1", "b:2"]) assert.equal(brief(await socket.next()), expected);
  });
});

test("an interrupted import that exceeds the memory for sorting resumes with the same positions", async (t) => {
  const [source, target] = await startPair(t);
  const payloads = Array(10).fill(JSON.stringify("x".repeat(90_000)));
  for (const stream of "acb".repeat(12)) await publishBatch(source, stream, payloads);
  const exported = await exportOf(source.store);

  const interrupted = await run(program, ["import", target.store, "--keep-epochs"], { input: exported.slice(0, -3e6) });

  assert.match(interrupted.stderr, /cut off/);
  await command(["verify", target.store]);
  assert.match(await command(["import", target.store, "--keep-epochs"], exported), /360 events, \d+ of them already/);
  assert.ok((await exportOf(target.store)) === exported);
});

test("kept events and compaction rules move, also if compaction overtakes an earlier import", async (t) => {
  const [source, target] = await startPair(t);
  const assertMoves = async (expected) => {
    await move(source, target);
    assert.deepEqual(await table(target, "t"), expected);
    assert.equal(await exportOf(target.store), await exportOf(source.store));
    await command(["verify", target.store]);
  };
  await publish(source, "t", "0", { query: "?snapshot=true" });
  await setKeys(source, "t", ["a", "b", "c", "a", "d"], 1);
  await compact(source, "t", 5);
  await assertMoves({ a: 1, b: 1, c: 1, d: 1 });
  assert.match(await exportOf(target.store), /"snapshotTrimmed":true.*"tombstoneAge":3600,.*"keepLatest":true,"keepFromSnapshot":true/s);

  await setKeys(source, "t", ["a"], 2);
  await deleteKey(source, "t", "b");
  await compact(source, "t", 8);
  await assertMoves({ a: 2, c: 1, d: 1 });

  await deleteKey(source, "t", "c");
  await compact(source, "t", 9, { purge: true });
  await assertMoves({ a: 2, d: 1 });
  assert.match(await exportOf(target.store), /"purgedThrough":9/);
  await assertMoves({ a: 2, d: 1 });
});
