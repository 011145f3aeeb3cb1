// engines: sqlite
// builds: broad asan
//
// A publish does not make the gateway read the journal for patterns that do not match its stream.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { brief } from "../../support/pattern_readers.mjs";
import { openSse } from "../../support/sse.mjs";

test("patterns with a suffix or an infix are woken only by streams that match", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "1"] });
  const readers = await Promise.all(["*.u7", "*.of.*.u7", "orders.*.u7", "*u7*"].map((match) => openSse(gateway, `/events?match=${match}`)));
  const readsBefore = await metric(gateway, "streamld_store_reads_total");

  for (let n = 0; n < 40; n += 1) await publish(gateway, `orders.of.somebody.${n}`, n);
  await publish(gateway, "orders.of.somebody.u7", 1);

  for (const reader of readers) {
    assert.equal(brief((await reader.message()).frame), "orders.of.somebody.u7:1");
    reader.close();
  }
  const reads = (await metric(gateway, "streamld_store_reads_total")) - readsBefore;
  assert.ok(reads <= 5, `${reads} reads of the store`);
});
