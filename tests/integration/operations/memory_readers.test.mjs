// engines: sqlite
// builds: release
// extended: sqlite
// load: light
//
// What subscribers cost when they stop reading, or when a crowd of them reads large events.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { assertPeak, heldBytes, inContainer, limit, mebibyte, startWithLimit } from "../../support/container.mjs";
import { operatorFile } from "../../support/credentials.mjs";
import { assertProblem, at, call, publish, publishBatch } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { listedProblem } from "../../support/status.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { needsMount } from "../../support/tools.mjs";
import { firstItem } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const fill = (gateway, events, bytes) => publishBatch(gateway, "feed", new Array(events).fill(JSON.stringify("x".repeat(bytes))));

/** Returns the response, which nobody reads. */
async function subscribe(t, gateway, path, version = 1) {
  const headers = { accept: "text/event-stream" };
  const { response, cancel } = openRequest(overHttp(version, gateway), { method: "GET", path, headers, fresh: true });
  t.after(cancel);
  assert.equal((await response).statusCode, 200);
  return (await response).on("error", () => {});
}

const stallAfter = {
  "HTTP/1.1": (t, gateway, cursor) => subscribe(t, gateway, at("feed", `/events?after=${cursor}`)),
  "HTTP/2": (t, gateway, cursor) => subscribe(t, gateway, at("feed", `/events?after=${cursor}`), 2),
  async WebSocket(t, gateway, cursor) {
    const client = await WsClient.open(gateway, `?stream=feed&after=${cursor}`);
    t.after(() => client.terminate());
    client.socket.pause();
  },
};

describe("subscribers that stop reading", { skip: needsMount() }, () => {
  const pattern = (t, gateway, cursor) => subscribe(t, gateway, `/events?match=fee*&last=${10_000 - cursor}`);
  for (const [name, stall] of Object.entries({ ...stallAfter, pattern }))
    test(`${name}: each holds one small batch`, async (t) => {
      const gateway = await startWithClock(t, inContainer(limit));
      await fill(gateway, 10_000, 500);
      const count = 29;

      for (let cursor = 0; cursor < count; cursor += 1) await stall(t, gateway, cursor);

      await until(async () => (await metric(gateway, "streamld_events_delivered_total")) > count * 80, "full buffers");
      // The pages that were read ahead for them count too, until they expire.
      const expiry = until(async () => {
        const bytes = await heldBytes(gateway);
        return bytes > count * 15_000 && bytes < count * 48_000;
      }, "each to hold 15 to 48 KB");
      await advanceUntil(gateway, expiry, 30);
    });

  test("they are disconnected for the readers that wait, but a slow reader is not", async (t) => {
    const gateway = await startWithClock(t, inContainer(limit / 2));
    for (let part = 0; part < 10; part += 1) await fill(gateway, 5, 1_000_000);
    const slow = await stallAfter["HTTP/1.1"](t, gateway, 0);

    await Promise.all(times(45, (cursor) => Object.values(stallAfter)[cursor % 3](t, gateway, cursor)));

    await until(async () => (await heldBytes(gateway)) > 28 * mebibyte, "a full budget");
    for (let seconds = 0; !/disconnecting clients that have stopped reading/.test(gateway.stderr); seconds += 1) {
      assert.ok(seconds < 50, "nobody was disconnected before the write timeout");
      for (let part = 0; part < 20; part += 1) await Promise.all([gateway.advance(0.05), slow.read()]);
    }
    await listedProblem(gateway, "stalled-readers-disconnected");
    const page = until(async () => (await call(gateway, "GET", at("feed", "/events?limit=2"))).status === 200, "a large page");
    await advanceUntil(gateway, page, 10);
    assert.ok(!slow.destroyed && !slow.complete);
    await assertPeak(t, gateway, limit / 2);
  });

  test("while socket buffers fill the container, publishers, live events and the status continue", async (t) => {
    const gateway = await startWithLimit(t, limit);
    const live = await WsClient.open(gateway, "?stream=live&after=0");
    t.after(() => live.terminate());
    await publish(gateway, "live", 1);

    writeFileSync(`/proc/${gateway.pid}/root/sys/fs/cgroup/memory.stat`, `sock ${limit}\n`);

    await until(() => metric(gateway, "streamld_memory_short"), "the shortage");
    assertProblem(await call(gateway, "GET", at("live", "/events"), { fresh: true }), 429, "too-many-requests");
    assert.equal((await call(gateway, "POST", at("live", "/events"), { body: "2", fresh: true })).status, 201);
    assert.match((await call(gateway, "GET", "/streamld/status", { fresh: true })).text, /"memory-short"/);
    await live.frames("live", 2);
    assert.doesNotMatch(gateway.stderr, /--max-connections/);
  });
});

describe("a crowd that reads a large row each stays within a small limit", { skip: needsMount() }, () => {
  const [small, count, text] = [128 * mebibyte, 200, "x".repeat(900_000)];

  async function readRows(t, gateway) {
    for (let n = 0; n < count; n += 1) await publish(gateway, "table", { text }, { query: `?key=${n}/row` });

    const rows = await Promise.all(
      times(count, (n) => firstItem(gateway, "SSE", { stream: "table", from: "latest", keyPrefix: `${n}/`, signals: false })),
    );

    for (const [n, { event }] of rows.entries()) assert.deepEqual([event.key, event.payload.text.length], [`${n}/row`, text.length]);
    await assertPeak(t, gateway, small);
  }

  test("with the default settings", async (t) => readRows(t, await startWithLimit(t, small)));

  test("after a reload has raised --max-payload", async (t) => {
    const settings = operatorFile("max-payload = 4KiB\n", t);
    const gateway = await startWithLimit(t, small, "--config", settings);
    writeFileSync(settings, "max-payload = 1MiB\n");
    gateway.signal("SIGHUP");
    await until(() => gateway.stderr.includes("settings reloaded"), "the reload");

    await readRows(t, gateway);
  });
});
