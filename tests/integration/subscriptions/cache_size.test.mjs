// engines: sqlite
// builds: broad asan
//
// --cache-size bounds the memory for the newest events, and does not affect what subscribers receive.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

const MiB = 2 ** 20;

test("the cache stays within --cache-size, and an event that exceeds it is still delivered", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards=1", "--cache-size=1MiB", "--max-payload=4MiB"] });
  // The events of a stream with only one subscriber are not cached.
  const paths = [at("large", "/events?after=0"), at("large", "/events?after=0"), "/events?match=large*&after=0"];
  const readers = await Promise.all(paths.map((path) => openSse(gateway, path)));
  for (const reader of readers) t.after(() => reader.close());

  async function cachedAfter(bytes) {
    const sequence = await publish(gateway, "large", { text: "x".repeat(bytes) });
    for (const reader of readers) {
      const { event } = (await reader.message()).frame;
      assert.deepEqual([event.sequence, event.payload.text.length], [sequence, bytes]);
    }
    const cached = await metric(gateway, "streamld_tail_bytes");
    assert.ok(cached <= MiB || bytes > MiB, `${cached} bytes are cached`);
    return cached;
  }

  for (const bytes of [2 * MiB, ...Array(20).fill(100_000)]) await cachedAfter(bytes);
  // On a slow machine, some of those events have already expired.
  await until(async () => (await cachedAfter(300_000)) > MiB / 2, "a cache that is half full");
});
