// engines: sqlite postgres
// builds: broad asan
//
// A gateway stops serving events from its caches after another process has trimmed them.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";

const events = at("chat", "/events");
const pattern = "/events?match=chat*";

const receive = (reader, text) => until(() => reader.text.includes(text), text);

/** The events of a stream with only one subscriber are not cached, so each path gets two. */
async function keepCached(t, gateway, paths) {
  const readers = await Promise.all([...paths, ...paths].map((path) => openSse(gateway, path)));
  for (const reader of readers) t.after(() => reader.close());
  return readers;
}

async function trimElsewhere(t, gateway, query) {
  const other = await startGateway(t, { store: gateway.store });
  assert.equal((await call(other, "DELETE", `${events}?${query}`)).status, 200);
  await other.stop();
}

function cachesExpire(gateway) {
  const expiry = until(async () => (await metric(gateway, "streamld_tail_bytes")) === 0, "the expiry of the caches");
  return advanceUntil(gateway, expiry, 20);
}

describe("after another process has deleted an event", { concurrency: true }, () => {
  for (const keepsLatest of [false, true])
    test(`by ${keepsLatest ? "compaction" : "a trim"}, new subscribers do not get it, and connected ones continue`, async (t) => {
      const gateway = await startWithClock(t, { args: ["--shards=1"] });
      const paths = [`${events}?after=0`, `${events}?after=0&key=a`, `${events}?from=latest`, `${pattern}&after=0`];
      const readers = await keepCached(t, gateway, paths);
      for (const text of ["secret", "replacement"]) await publish(gateway, "chat", [text], { query: "?key=a" });
      for (const reader of readers) await receive(reader, "replacement");

      await trimElsewhere(t, gateway, `through=2&keep-latest=${keepsLatest}`);
      await cachesExpire(gateway);

      await publish(gateway, "chat", ["newest"], { query: "?key=a" });
      for (const path of paths)
        await withSse(gateway, path, {}, async (reader) => {
          await until(() => /newest|trimmed/.test(reader.text), `an event or a gap from ${path}`);
          assert.doesNotMatch(reader.text, /secret/, path);
        });
      for (const reader of readers) {
        await receive(reader, "newest");
        assert.doesNotMatch(reader.text, /trimmed/);
      }
    });

  test("stalled subscribers of a stream and of a pattern do not get it", async (t) => {
    const gateway = await startWithClock(t, { args: ["--shards=1"] });
    const paths = [`${events}?after=0`, pattern];
    const readers = await keepCached(t, gateway, paths);
    // With HTTP/2, flow control stalls a subscriber independently of the kernel's buffers.
    const stalled = await Promise.all(paths.map((path) => openSse(overHttp(2, gateway), path)));
    for (const reader of stalled) {
      t.after(() => reader.close());
      reader.pause();
    }
    for (let i = 0; i < 20; i++) await publish(gateway, "chat", ["x".repeat(100_000)]);
    const last = await publish(gateway, "chat", ["secret"]);
    for (const reader of readers) await receive(reader, "secret");
    // The feed has the event by now, so it expires no later than this one.
    await publish(gateway, "chat", ["newest"]);
    for (const reader of readers) await receive(reader, "newest");

    await trimElsewhere(t, gateway, `through=${last}`);
    await cachesExpire(gateway);

    for (const reader of stalled) reader.resume();
    for (const reader of stalled) {
      const { data } = await reader.inbox.take((event) => /secret|trimmed/.test(event.data), "the event or a gap");
      assert.match(data, /trimmed/);
    }
  });
});
