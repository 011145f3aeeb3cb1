// engines: sqlite postgres
// builds: broad asan
//
// Streams as resources: their list, their making, their links and methods.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertRecent, at, call, epochPattern, fill, publish, tokens } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("streams", () => {
  const gateway = sharedGateway();

  test("the list of streams is in byte order of names and pages by them", async () => {
    const names = ["list/B", "list/a", "list/b", "list/\u00e9", "list/\uff5e", "list/\u{1f600}"];
    for (const name of [...names].reverse()) await publish(gateway, name, { name });
    await call(gateway, "PUT", at("list/empty"));
    await fill(gateway, "list/gone", 2, 2);
    const byBytes = [...names, "list/empty", "list/gone"].sort((x, y) => Buffer.compare(Buffer.from(x), Buffer.from(y)));

    const seen = [];
    let after = "";
    for (;;) {
      const answer = await call(gateway, "GET", `/streams?prefix=list%2F&limit=3${after && `&after=${encodeURIComponent(after)}`}`);
      assert.equal(answer.status, 200, answer.text);
      seen.push(...answer.json.streams);
      if (!answer.json.next) break;
      assert.equal(answer.json.streams.length, 3);
      after = answer.json.next;
    }
    const whole = await call(gateway, "GET", "/streams?prefix=list%2F");

    assert.deepEqual(
      seen.map((one) => one.stream),
      byBytes,
    );
    assert.deepEqual(whole.json.streams, seen);
    assert.equal(whole.json.next, undefined);
    const find = (name) => seen.find((one) => one.stream === name);
    assert.deepEqual(Object.keys(find("list/a")), ["stream", "epoch", "head", "oldestAvailable", "count", "createdAt", "lastEventAt"]);
    assert.deepEqual(Object.keys(find("list/empty")), ["stream", "epoch", "head", "count", "createdAt"]);
    assert.deepEqual(
      [find("list/a").head, find("list/a").oldestAvailable, find("list/a").count, find("list/gone").head, find("list/gone").count],
      [1, 1, 1, 2, 0],
    );
    assert.equal(find("list/gone").oldestAvailable, undefined);
    assertRecent(find("list/a").createdAt);
    assertRecent(find("list/a").lastEventAt);
    assert.deepEqual(
      (await call(gateway, "GET", "/streams?prefix=list%2F&after=list%2Fb&limit=1")).json.streams.map((one) => one.stream),
      ["list/empty"],
    );
    assert.deepEqual((await call(gateway, "GET", "/streams?prefix=nothing-has-it")).json, { streams: [] });
  });

  test("PUT makes a stream once", async () => {
    const made = await call(gateway, "PUT", at("put"));
    const again = await call(gateway, "PUT", at("put"));
    const got = await call(gateway, "GET", at("put"));
    await publish(gateway, "put", { n: 1 });
    const filled = await call(gateway, "PUT", at("put"));

    assert.deepEqual([made.status, again.status, filled.status], [201, 200, 200]);
    assert.match(made.json.epoch, epochPattern);
    assert.deepEqual({ ...made.json, epoch: "", createdAt: 0 }, { stream: "put", epoch: "", head: 0, count: 0, createdAt: 0 });
    assert.deepEqual(again.json, made.json);
    assert.deepEqual(got.json, made.json);
    assert.equal(filled.json.head, 1);
    assert.equal(filled.json.epoch, made.json.epoch);
    assertProblem(await call(gateway, "GET", at("put-never")), 404, "unknown-stream");
  });

  test("a stream says its head in ETag, and whoever has that state is told so", async () => {
    await fill(gateway, "tagged", 4);
    const get = (tag, method = "GET") => call(gateway, method, at("tagged"), { headers: tag ? { "if-none-match": tag } : {} });
    const first = (await get()).headers.etag;
    assert.equal(first, '"4"');

    for (const known of [first, `W/${first}`, `"3", ${first}`, '"4-gzip"', "*"]) {
      for (const method of ["GET", "HEAD"]) {
        const answer = await get(known, method);
        assert.deepEqual([answer.status, answer.headers.etag, answer.text], [304, first, ""], `${method} ${known}`);
      }
    }

    // A trim leaves the head where it is, but not what a GET answers.
    assert.equal((await call(gateway, "DELETE", at("tagged", "/events?through=3"))).status, 200);
    const trimmed = await get(first);
    assert.deepEqual([trimmed.status, trimmed.headers.etag], [200, '"4-3"']);
    assert.equal((await get(trimmed.headers.etag)).status, 304);
  });

  test("a stream links to its bindings", async () => {
    await publish(gateway, "bound/x", {});

    const answer = await call(gateway, "GET", at("bound/x"));
    const sse = new URL(answer.link("https://openfaster.org/streamld#sse"), gateway.base);
    const replication = new URL(answer.link("https://openfaster.org/streamld#websocket-replication"), gateway.base);

    assert.equal(replication.protocol, "ws:");
    assert.equal(replication.host, `127.0.0.1:${gateway.port}`);
    await withSse(gateway, sse.pathname + sse.search, {}, async (stream) => {
      assert.equal(stream.status, 200);
      assert.match(stream.headers["content-type"], /^text\/event-stream\b/);
    });
    assert.equal(replication.pathname, "/replication");
  });

  test("HEAD answers like GET without a body", async () => {
    await fill(gateway, "headed", 3);
    for (const path of [
      at("headed"),
      at("headed", "/events"),
      at("headed", "/events/2"),
      at("headed", "/consumers"),
      at("headed", "/consumers/c"),
      "/streams",
      "/healthz",
      "/readyz",
      "/metrics",
      "/",
    ]) {
      const got = await call(gateway, "GET", path);
      const head = await call(gateway, "HEAD", path);

      assert.equal(got.status, 200, `${path}: ${got.text.slice(0, 200)}`);
      assert.equal(head.status, got.status, path);
      assert.equal(head.bytes.length, 0, path);
      assert.equal(head.headers["content-type"], got.headers["content-type"], path);
    }
    assert.equal((await call(gateway, "HEAD", at("headed"))).headers.etag, '"3"');
    assert.equal((await call(gateway, "HEAD", at("never-made"))).status, 404);
  });

  test("OPTIONS is a 204 that says what is allowed", async () => {
    const allowed = {
      "/streams": ["get", "head", "options"],
      [at("any")]: ["get", "head", "put", "delete", "options"],
      [at("any", "/events")]: ["get", "head", "post", "delete", "options"],
      [at("any", "/events/1")]: ["get", "head", "options"],
      [at("any", "/consumers")]: ["get", "head", "options"],
      [at("any", "/consumers/c")]: ["get", "head", "put", "delete", "options"],
      "/events": ["get", "head", "post", "options"],
      "/healthz": ["get", "head", "options"],
    };
    for (const [path, methods] of Object.entries(allowed)) {
      const answer = await call(gateway, "OPTIONS", path);

      assert.equal(answer.status, 204, `${path}: ${answer.text}`);
      assert.deepEqual(tokens(answer.headers.allow).sort(), methods.sort(), path);
    }
  });

  test("every live endpoint takes the stream as a parameter, and as its own URL", async () => {
    await publish(gateway, "by/param", {});
    for (const name of ["by/param", `${gateway.base}/streams/by%2Fparam`, `${gateway.ws}/streams/by%2Fparam`]) {
      const query = `?stream=${encodeURIComponent(name)}&after=0`;
      await withSse(gateway, `/events${query}`, {}, async (stream) => {
        assert.equal((await stream.message()).frame.event.streamId, "by/param", name);
      });
      await withWs(gateway, query, async (socket) => {
        assert.equal((await socket.frame("by/param")).cursor, 1);
      });
    }
    const elsewhere = "http://elsewhere.example/streams/by%2Fparam";
    await withWs(gateway, "", async (socket) => {
      const answer = await socket.ask({ stream: elsewhere, after: 0 });
      assert.equal(answer.stream, elsewhere, "another server's URL is the name as it stands");
    });
  });
});

test("HEAD of what has no known length says none", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "s", "1");

  for (const accept of ["text/event-stream", "application/x-ndjson"]) {
    const answer = await call(gateway, "HEAD", at("s", "/events"), { headers: { accept } });
    assert.equal(answer.status, 200);
    assert.equal(answer.headers["content-length"], undefined, accept);
  }
  const page = await call(gateway, "HEAD", at("s", "/events"));
  assert.notEqual(page.headers["content-length"], undefined);
});
