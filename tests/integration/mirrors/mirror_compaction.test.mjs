// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// A mirror has the same kept events as its upstream.

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { exported, level, ready, shows, startMirror, succeeds } from "../../support/mirrors.mjs";
import { compact, deleteKey, setKeys, table } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { MirrorLink } from "./support/mirror_link.mjs";

const keys = (count) => Array.from({ length: count }, (_, n) => `k${n}`);

async function assertSameTable(mirror, upstream, size) {
  await level(mirror, upstream);
  const expected = await exported(upstream);
  await until(async () => isDeepStrictEqual(await exported(mirror), expected), "the same events and bounds");
  assert.equal(Object.keys(await table(mirror, "t")).length, size);
  await succeeds("verify", mirror.store);
}

test("the first copy includes kept events that need several responses, also in a chain", async (t) => {
  const upstream = await startGateway(t);
  await setKeys(upstream, "t", keys(5000), 1);
  await deleteKey(upstream, "t", "k7");
  await setKeys(upstream, "t", keys(3), 2);
  await compact(upstream, "t", 5003, { purge: true });

  const mirror = await startMirror(t, upstream);
  const second = await startMirror(t, mirror);

  await ready(mirror);
  assert.deepEqual(await table(mirror, "t"), await table(upstream, "t"));
  await shows(mirror, "gaps_total", 0);
  await assertSameTable(second, upstream, 4999);
});

test("a mirror follows compaction, a purge and a plain trim", async (t) => {
  const upstream = await startGateway(t);
  const mirror = await startMirror(t, upstream);
  await setKeys(upstream, "t", ["a", "b", "c", "a"], 1);
  await deleteKey(upstream, "t", "c");
  await level(mirror, upstream);

  await compact(upstream, "t", 5);
  await assertSameTable(mirror, upstream, 2);
  await compact(upstream, "t", 5, { purge: true });
  await assertSameTable(mirror, upstream, 2);
  await call(upstream, "DELETE", at("t", "/events?through=2"));
  await assertSameTable(mirror, upstream, 1);
});

for (const purge of [false, true]) {
  test(`a mirror that compaction overtakes removes a key whose tombstone is ${purge ? "purged" : "kept"}`, async (t) => {
    const upstream = await startGateway(t);
    const mirror = await startMirror(t, upstream);
    await setKeys(upstream, "t", keys(5000), 1);
    await level(mirror, upstream);
    await call(mirror, "PUT", at("t", "/consumers/worker"), { body: '{"offset":4500}' });
    await mirror.stop();
    for (const key of ["k7", "k4700"]) await deleteKey(upstream, "t", key);
    await setKeys(upstream, "t", ["k1", "new", "k2"], 2);
    await compact(upstream, "t", 5004, { purge });

    await mirror.start();

    await assertSameTable(mirror, upstream, 4999);
    await shows(mirror, "gaps_total", 1);
    assert.equal((await call(mirror, "GET", at("t", "/consumers/worker"))).json.offset, 4500);
  });
}

test("a load survives cut responses, a kill and a purge", async (t) => {
  const upstream = await startGateway(t);
  await setKeys(upstream, "t", keys(20), "x".repeat(2000));
  await compact(upstream, "t", 20);
  const link = await MirrorLink.open(t, upstream, { answerBytesMax: 25_000, withholds: ({ cursors }) => cursors.t > 0 });
  const mirror = await startMirror(t, link);
  await until(() => link.withheld > 0, "a part of the table is copied");
  await mirror.kill9();
  await deleteKey(upstream, "t", "k0");
  await compact(upstream, "t", 21, { purge: true });
  link.withholds = () => false;

  await mirror.start();

  await assertSameTable(mirror, upstream, 19);
});
