// engines: sqlite postgres
// builds: broad asan
//
// Each kind of refusal, and the page that explains it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, tokens } from "../../support/http.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { requestsTo, upgrade } from "../../support/requests.mjs";
import { withSse } from "../../support/sse.mjs";

const slugs = [
  "invalid-name",
  "invalid-cursor",
  "invalid-parameter",
  "invalid-payload",
  "invalid-request",
  "payload-too-large",
  "unknown-path",
  "unknown-stream",
  "unknown-event",
  "event-gone",
  "precondition-failed",
  "idempotency-conflict",
  "schema-violation",
  "consumers-behind",
  "stream-closed",
  "unauthorized",
  "forbidden",
  "too-many-requests",
  "store-unavailable",
  "shutting-down",
  "not-acceptable",
  "method-not-allowed",
  "unsupported-media-type",
  "upgrade-required",
  "internal",
];

describe("problems", () => {
  const gateway = sharedGateway();
  const { get } = requestsTo(gateway);

  test("each kind of problem explains itself at its type", async () => {
    for (const slug of slugs) {
      const answer = await get(`/problems/${slug}`);
      assert.equal(answer.status, 200, slug);
      assert.ok(answer.text.length > 20, slug);
    }
    assertProblem(await get("/problems/nothing-of-the-kind"), 404, "unknown-path");
  });

  test("a path that is none of ours is unknown-path", async () => {
    for (const path of [
      "/nope",
      "/streams/a/b",
      "/streams/a/events/1/x",
      "/streams/a/consumers/c/d",
      "/streams/a/eventz",
      "/Streams",
      "/streams/a/",
      "/events/",
    ]) {
      assertProblem(await get(path), 404, "unknown-path", path);
    }
  });

  test("a stream that never existed is unknown-stream", async () => {
    for (const [method, path] of [
      ["GET", at("void")],
      ["GET", at("void", "/events")],
      ["GET", at("void", "/events/1")],
      ["GET", at("void", "/consumers")],
      ["GET", at("void", "/consumers/c")],
      ["DELETE", at("void", "/events?through=1")],
    ]) {
      assertProblem(await call(gateway, method, path), 404, "unknown-stream", `${method} ${path}`);
    }
    assertProblem(await get(at("void", "/events"), { accept: "application/x-ndjson" }), 404, "unknown-stream");
    assertProblem(await get(at("void")), 404, "unknown-stream", "reading has not made it");
  });

  test("a method that a path does not have is a 405 with what it has", async () => {
    for (const [method, path, allowed] of [
      ["POST", "/streams", "get"],
      ["POST", at("m"), "delete"],
      ["PATCH", at("m"), "put"],
      ["PUT", at("m", "/events"), "post"],
      ["DELETE", at("m", "/events/1"), "get"],
      ["POST", at("m", "/consumers"), "get"],
      ["POST", at("m", "/consumers/c"), "put"],
      ["PUT", "/events", "post"],
      ["POST", "/replication", "get"],
      ["POST", "/healthz", "get"],
      ["PROPFIND", "/streams", "get"],
    ]) {
      const answer = await call(gateway, method, path);
      assertProblem(answer, 405, "method-not-allowed", `${method} ${path}`);
      assert.ok(tokens(answer.headers.allow).includes(allowed), `${method} ${path}: ${answer.headers.allow}`);
    }
  });

  test("an Accept that nothing fits is a 406", async () => {
    await publish(gateway, "accepted", {});
    for (const path of [at("accepted", "/events"), "/events?stream=accepted"]) {
      assertProblem(await get(path, { accept: "image/png" }), 406, "not-acceptable", path);
    }
    assertProblem(await get("/events?stream=accepted", { accept: "application/json" }), 406, "not-acceptable");
    for (const accept of ["*/*", "application/*", "image/png, */*;q=0.1", "application/json;q=0.5", "APPLICATION/JSON"]) {
      const answer = await get(at("accepted", "/events"), { accept });
      assert.equal(answer.status, 200, accept);
      assert.match(answer.headers["content-type"], /^application\/json\b/, accept);
    }
    assert.match((await get(at("accepted", "/events"))).headers["content-type"], /^application\/json\b/);
    await withSse(gateway, "/events?stream=accepted&after=0", { headers: { accept: "*/*" } }, async (stream) => {
      assert.equal((await stream.message()).frame.cursor, 1);
    });
  });

  test("quality values choose between the forms", async () => {
    const type = async (accept) => (await get(at("accepted", "/events"), { accept })).headers["content-type"];

    assert.match(await type("application/x-ndjson;q=0.9, application/json;q=0.1"), /^application\/x-ndjson/);
    assert.match(await type("application/json, application/x-ndjson;q=0.5"), /^application\/json/);
    assert.match(await type("application/ld+json, application/json;q=0.5"), /^application\/ld\+json/);
  });

  test("the replication endpoint asks for an upgrade", async () => {
    const plain = await call(overHttp(1, gateway), "GET", "/replication");
    const old = await call(gateway, "GET", "/replication", { headers: { ...upgrade, "sec-websocket-version": "8" }, fresh: true });

    assertProblem(plain, 426, "upgrade-required");
    assert.match(plain.headers.upgrade ?? "", /websocket/i);
    assertProblem(old, 426, "upgrade-required");
    assert.equal(old.headers["sec-websocket-version"], "13");
  });

  test("each error answer of a table of everyday faults is complete", async () => {
    await fill(gateway, "faults", 3, 1);
    for (const [status, slug, method, path, options = {}] of [
      [400, "invalid-name", "GET", "/streams/%00"],
      [400, "invalid-cursor", "GET", at("faults", "/events?after=x")],
      [400, "invalid-parameter", "GET", at("faults", "/events?x=1")],
      [400, "invalid-payload", "POST", at("faults", "/events"), { body: "{" }],
      [404, "unknown-path", "GET", "/x"],
      [404, "unknown-stream", "GET", at("no-faults")],
      [404, "unknown-event", "GET", at("faults", "/events/9")],
      [410, "event-gone", "GET", at("faults", "/events/1")],
      [412, "precondition-failed", "POST", at("faults", "/events"), { body: "1", headers: { "if-match": '"9"' } }],
      [405, "method-not-allowed", "PATCH", at("faults")],
      [406, "not-acceptable", "GET", at("faults", "/events"), { headers: { accept: "image/png" } }],
      [415, "unsupported-media-type", "POST", at("faults", "/events"), { body: "1", headers: { "content-type": "x" } }],
      [426, "upgrade-required", "GET", "/replication"],
      [403, "forbidden", "GET", "/streams", { headers: { host: "evil.example" } }],
    ]) {
      assertProblem(await call(gateway, method, path, options), status, slug, `${method} ${path}`);
    }
    const head = await call(gateway, "HEAD", at("no-faults"));
    assert.deepEqual([head.status, head.bytes.length], [404, 0]);
    assert.match(head.headers["content-type"], /^application\/problem\+json/);
  });
});

describe("a mistake", () => {
  const gateway = sharedGateway();

  test("in a read or a batch: the error names the pattern route or the right field", async () => {
    assert.match((await call(gateway, "GET", at("nothing.*", "/events"))).json.detail, /literally.*match=/);
    const batch = { body: '{"stream":"a","payload":1}', headers: { "content-type": "application/x-ndjson" } };
    assert.match((await call(gateway, "POST", "/events", batch)).json.detail, /`streamId`/);
  });
});
