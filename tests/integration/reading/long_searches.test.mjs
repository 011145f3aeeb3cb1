// engines: sqlite postgres
// builds: release asan
// extended: postgres asan
//
// A filtered `last` whose matches are older than one slice of the search.

import assert from "node:assert/strict";
import { connect } from "node:net";
import { before, describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish, publishBatch } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openSse } from "../../support/sse.mjs";
import { firstItem, liveTransports, openReader } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("a search for `last` through 400,000 events", () => {
  const gateway = sharedGateway({ args: ["--shards", "1", "--max-subscriptions", "2"] });
  const reads = () => metric(gateway, "streamld_store_reads_total");
  // The gateway remembers where a filter has no match, so each test has a filter of its own.
  let filters = 0;
  const atticOnly = () => ({ where: `/f${++filters}=1` });
  const attic = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`f${i + 1}`, 1]));
  let readsOfOneSearch;

  async function readsOf(work) {
    const start = await reads();
    await work();
    return (await reads()) - start;
  }

  const subscribed = (socket, request) => socket.ask({ "@type": "SubscriptionRequest", stream: "s.a", last: 1, ...request });

  before(async () => {
    await publish(gateway, "s.a", { ...attic, n: 1 });
    await publish(gateway, "s.a", { ...attic, n: 2, twice: true });
    for (let i = 0; i < 8; i++) await publishBatch(gateway, "s.a", [{ every: true }, ...Array(49_999).fill("0")]);
    await publish(gateway, "s.a", { n: 3, twice: true });
    readsOfOneSearch = await readsOf(() => withWs(gateway, "", (socket) => subscribed(socket, { where: "/none=0" })));
  });

  for (const source of [{ stream: "s.a" }, { match: "s.*" }])
    test(`every subscription and range of ${source.stream ?? source.match} finds the old event`, async () => {
      for (const transport of [...liveTransports, "NDJSON"]) {
        const { event } = await firstItem(gateway, transport, { ...source, last: 1, ...atticOnly(), signals: false });
        assert.equal(event?.payload.n, 2, transport);
      }
      const inUrl = await firstItem(gateway, "WebSocket", { ...source, last: 1, ...atticOnly(), inUrl: true });
      assert.equal(inUrl.event?.payload.n, 2);
    });

  test("it combines the matches of several slices", async (t) => {
    for (const source of [{ stream: "s.a" }, { match: "s.*" }]) {
      const reader = await openReader(gateway, "SSE", { ...source, last: 5, where: "/twice=true" });
      t.after(reader.close);
      assert.deepEqual([(await reader.next()).event.payload.n, (await reader.next()).event.payload.n], [2, 3]);
    }
  });

  test("a page still searches one slice", async () => {
    const { json } = await call(gateway, "GET", at("s.a", `/events?last=1&where=${atticOnly().where}`));
    assert.deepEqual([json.events, json.incomplete], [[], ["search-stopped"]]);
  });

  test("a crowd shares one search", async (t) => {
    const join = async () => {
      const stream = await openSse(gateway, at("s.a", "/events?last=1&where=/none=1"));
      t.after(() => stream.close());
      assert.equal((await stream.named("position")).body.incomplete, undefined);
    };
    const count = await readsOf(() => Promise.all(Array.from({ length: 40 }, join)));
    assert.ok(count < 4 * readsOfOneSearch, `${count} reads; one search has ${readsOfOneSearch}`);
  });

  test("it ends when its SSE client has left, and a retry continues it", async () => {
    const path = at("s.a", "/events?last=1&where=/none=2&wait=0");
    const abandoned = await readsOf(async () => {
      connect(gateway.port, "127.0.0.1")
        .on("error", () => {})
        .end(`GET ${path.replace("&wait=0", "")} HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n`)
        .resume();
      await until(() => gateway.stderr.includes("request refused"), "the end of the search");
    });
    assert.ok(abandoned < readsOfOneSearch / 2, `${abandoned} of ${readsOfOneSearch} reads`);

    await call(gateway, "GET", path);
    const repeated = await readsOf(() => call(gateway, "GET", path));
    assert.ok(repeated < readsOfOneSearch * 0.8, `${repeated} of ${readsOfOneSearch} reads`);
  });

  test("a retry also skips the slices that have matches", async () => {
    const start = () => withWs(gateway, "", (socket) => subscribed(socket, { last: 10, where: "/every=true" }));
    const { after } = await start();
    // A later head moves the boundaries of the slices.
    await publishBatch(gateway, "s.a", Array(5000).fill("0"));
    let again;
    const count = await readsOf(async () => (again = await start()));
    assert.ok(Math.max(after, again.after) <= 2, "both subscriptions start before the oldest match");
    assert.ok(count < readsOfOneSearch * 0.8, `${count} of ${readsOfOneSearch} reads`);
  });

  test("replacing a search does not exceed the limit of subscriptions", () =>
    withWs(gateway, "", async (socket) => {
      const request = () => ({ "@type": "SubscriptionRequest", stream: "s.a", last: 1, ...atticOnly() });
      for (let i = 0; i < 4; i++) socket.send(request());
      assert.equal((await socket.ask(request()))["@type"], "Subscribed");
    }));

  test("a WebSocket in whose URL a search fails is closed, so that it reconnects", async () => {
    for (let i = 0; i < 6; i++) await publishBatch(gateway, "deleted", Array(50_000).fill("0"));
    // If the search finishes before the deletion, the subscription gets a gap instead.
    await withWs(gateway, "?stream=deleted&last=1&where=/none=0&ref=r", async (socket) => {
      await call(gateway, "DELETE", at("deleted"));
      const message = await socket.take(({ "@type": type }) => type === "Error" || type === "GapSignal", "the failure");
      if (message["@type"] === "Error") assert.equal(await socket.closeCode(), 1013);
    });
  });

  test("a WebSocket answers other messages meanwhile, and Unsubscribe ends the search", () =>
    withWs(gateway, "", async (socket) => {
      socket.send({ "@type": "SubscriptionRequest", stream: "s.a", last: 1, ...atticOnly(), ref: "ended" });
      socket.send({ "@type": "Unsubscribe", stream: "s.a", ref: "left" });
      assert.equal((await socket.next())["@type"], "Unsubscribed");

      // The first search would finish before this one, which begins later and reads the journal too.
      socket.send({ "@type": "SubscriptionRequest", match: "s.*", last: 1, where: "/none=3", ref: "next" });
      assert.equal((await socket.next()).ref, "next");
    }));
});
