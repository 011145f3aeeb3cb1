// engines: sqlite postgres
// builds: broad asan
//
// How the readers of a captured stream learn that it is stale.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { capturedTable } from "../../support/staleness.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const args = ["--poll-interval", "50ms"];

/** Returns the prices and the signals that precede the end of staleness. */
async function untilRepaired(next) {
  const seen = [];
  for (let message = await next(); message.stale !== false; message = await next()) {
    if (message.stale) seen.push("stale");
    if (message.event?.payload) seen.push(message.event.payload.price);
  }
  return seen;
}

describe("a stale stream", () => {
  const gateway = sharedGateway({ args });
  const get = (path, headers) => call(gateway, "GET", path, { headers });

  test("the status, the list and pages show it, and no ETag hides it", async () => {
    const table = await capturedTable(gateway, "status");
    const paths = [at("status"), at("status", "/events")];
    const tags = await Promise.all(paths.map(async (path) => (await get(path)).headers.etag));
    const revalidate = (index) => get(paths[index], { "if-none-match": tags[index] });
    for (const index of [0, 1]) assert.equal((await revalidate(index)).status, 304);

    await table.drop();

    for (const index of [0, 1]) assert.equal((await revalidate(index)).json.stale, true);
    const { json, text, headers } = await get(at("status"));
    assert.match(json.capture.table, /status$/);
    assert.doesNotMatch(text, /secret/);
    assert.deepEqual((await get("/streams?prefix=status")).json.streams, [json]);
    assert.equal((await get(at("status", "/events?format=cloudevents"))).headers["streamld-stale"], "true");
    assert.equal((await call(gateway, "PUT", at("status"), { headers: { "if-match": headers.etag } })).status, 200);
  });

  test("a long-poll returns when it begins, and when the capture is removed", async () => {
    const table = await capturedTable(gateway, "polled");
    for (const change of [table.drop, table.remove]) {
      const poll = get(at("polled", "/events?wait=60"));
      await until(async () => (await get("/subscriptions?stream=polled")).json.subscriptions.length > 0, "the long-poll waits");
      await change();
      assert.equal((await poll).json.stale, change === table.drop || undefined);
    }
  });

  test("every kind of SSE subscription gets the repair's events between the two signals", async (t) => {
    const table = await capturedTable(gateway, "sse");
    const readers = [];
    for (const source of ["stream=sse", "stream=other&stream=sse", "match=ss*"])
      for (const view of ["", "&conflate=500ms", "&where=/price=9", "&key=9"]) {
        const reader = await openSse(gateway, `/events?safe=true&${source}${view}`);
        t.after(() => reader.close());
        readers.push({ reader, query: source + view });
      }

    // The second repair follows within the conflation interval.
    for (const price of [2, 3]) {
      await table.drop();
      await table.repair(price);
      for (const { reader, query } of readers)
        assert.deepEqual(
          await untilRepaired(async () => JSON.parse((await reader.next()).data)),
          query.endsWith("9") ? ["stale"] : ["stale", price],
          query,
        );
    }
  });

  test("a new subscription is told before it has caught up, unless it has no named events", async () => {
    const table = await capturedTable(gateway, "late");
    await table.drop();
    const firstEvent = (query) => withSse(gateway, `/events?${query}`, {}, async (reader) => (await reader.next()).event);
    for (const source of ["stream=late", "match=lat*"]) {
      assert.equal(await firstEvent(source), "staleness");
      assert.equal(await firstEvent(`${source}&format=payload&gap=event`), "staleness");
      assert.equal(await firstEvent(`${source}&format=payload`), undefined);
    }

    await withWs(gateway, "?stream=late&after=0", async (socket) => {
      assert.deepEqual(await socket.next(), { "@type": "Staleness", stream: "late", stale: true });
      assert.equal((await socket.next())["@type"], "ReplicationFrame");
      const { ref } = await socket.ask({ stream: "late" });
      assert.deepEqual(await socket.next(), { "@type": "Staleness", stream: "late", stale: true, ref });
      await table.repair(2);
      assert.deepEqual(await untilRepaired(() => socket.next()), [2]);
    });
  });

  test("a pattern reveals nothing about a stream that the token may not read", async (t) => {
    const closed = await startClosedGateway(t, { owner: { subscribe: ["private"] }, guest: { subscribe: ["public"] } }, args);
    await (await capturedTable(closed, "private")).drop();
    const firstEvent = (role) => withSse(closed, "/events?match=p*", { headers: as(role) }, async (reader) => (await reader.next()).event);

    assert.equal(await firstEvent("owner"), "staleness");
    assert.equal(await firstEvent("guest"), "position");
  });
});
