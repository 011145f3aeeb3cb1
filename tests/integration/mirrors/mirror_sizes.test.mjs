// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// More than fits one answer, and more than one gateway that copies.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { publish, readAll } from "../../support/http.mjs";
import { exported, level, onceSurveyed, startMirror } from "../../support/mirrors.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { bySql } from "../../support/retention.mjs";

test("many streams and large events come over one connection", async (t) => {
  const origin = await startGateway(t);
  await bySql(origin, {
    sqlite: "INSERT INTO streamld_publish (stream, payload) SELECT 's' || value, '1' FROM generate_series(1, 520);",
    postgres: "SELECT streamld.publish('s' || n, '1') FROM generate_series(1, 520) AS n;",
  });
  for (const stream of ["a", "a", "b", "c"])
    await publish(origin, stream, Buffer.alloc(1 << 20, stream), { headers: { "content-type": "image/png" } });
  const proxy = await CutProxy.open(t, origin);

  const edge = await startMirror(t, proxy, [...onceSurveyed, "--mirror-timeout", "60s"]);

  await level(edge, origin);
  assert.deepEqual(await readAll(edge, "a"), await readAll(origin, "a"));
  assert.equal(proxy.accepted, 1);
});

test("two gateways of one store copy each event once", async (t) => {
  const origin = await startGateway(t);
  const one = await startMirror(t, origin);
  const other = await startMirror(t, origin, onceSurveyed, { store: one.store });

  for (let n = 0; n < 100; n += 1) await publish(origin, `s${n % 5}`, n);

  await level(other, origin);
  await other.stop();
  assert.deepEqual(await exported(one), await exported(origin));
  assert.doesNotMatch(one.stderr + other.stderr, /cannot mirror the stream/);
});
