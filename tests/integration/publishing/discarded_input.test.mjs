// engines: sqlite postgres
// builds: quick asan
//
// Input that the gateway cannot store is refused with its cause. It is never accepted and discarded.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ask, durableArgs, json, make } from "../../support/durable.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, streamInfo } from "../../support/http.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { withWs } from "../../support/websocket.mjs";

const chunked = { "transfer-encoding": "chunked" };

describe("input that cannot be stored", () => {
  const gateway = sharedGateway({ args: durableArgs });
  const { get, post } = requestsTo(gateway);

  test("PUT of a stream refuses a body and creates nothing", async () => {
    for (const headers of [{}, chunked]) {
      for (const body of ['{"a":1}\n{"a":2}\n', "{}{}", "[1]", "x".repeat(5000)]) {
        const answer = await call(gateway, "PUT", at("put"), { headers, body, fresh: true });
        assert.match(assertProblem(answer, 400, "invalid-payload").detail, /POST/);
      }
    }
    assertProblem(await get(at("put")), 404, "unknown-stream");
  });

  test("PUT of a stream accepts a body without content", async () => {
    for (const [i, body] of ["", "{}", " { }\r\n", "null"].entries()) {
      assert.equal((await call(gateway, "PUT", at(`empty${i}`), { body })).status, 201, body);
      assert.equal((await call(gateway, "PUT", at(`empty${i}`), { headers: chunked, body })).status, 200, body);
    }
  });

  test("DELETE and tickets refuse options in the body", async () => {
    await fill(gateway, "kept", 2);
    for (const [method, path] of [
      ["DELETE", at("kept")],
      ["DELETE", at("kept", "/events?through=2")],
      ["DELETE", "/ds/kept"],
      ["POST", "/tickets"],
    ]) {
      assertProblem(await call(gateway, method, path, { headers: chunked, body: '{"dry-run":true}' }), 400, "invalid-payload", path);
    }
    assert.equal((await streamInfo(gateway, "kept")).count, 2);
    assert.equal((await call(gateway, "DELETE", at("kept"), { headers: chunked, body: "{}" })).status, 204);
  });

  test("cloudevents=true refuses a ce- header that would be lost", async () => {
    const event = { ...json, "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/shop", "ce-type": "order" };
    const send = (name, value) => post("attributes", "{}", { ...event, [name]: value }, "?cloudevents=true");
    for (const name of ["ce-tenant-id", "ce-data", "ce-data_base64", "ce-datacontenttype"]) {
      assert.ok(assertProblem(await send(name, "text/xml"), 400, "invalid-payload", name).detail.includes(name));
    }
    assert.equal((await send("ce-datacontenttype", "application/json; charset=utf-8")).json.sequence, 1);
  });

  test("the content type of an empty body does not prevent a close or a tombstone", async () => {
    const malformed = { "content-type": "undefined" };
    for (const [i, headers] of [malformed, { ...malformed, ...chunked }].entries()) {
      await make(gateway, `closed${i}`);
      assert.equal((await ask(gateway, "POST", `closed${i}`, "", { ...headers, "stream-closed": "true" })).status, 204);
      assert.equal((await streamInfo(gateway, `closed${i}`)).closed, true);
    }
    assert.equal((await post("native", "", malformed, "?tombstone=true&key=k")).status, 201);
    assertProblem(await post("native", "1", malformed, "?close=true"), 415, "unsupported-media-type");
    assert.equal((await post("native", "", malformed, "?close=true")).json.closed, true);
  });

  test("a body of the wrong type does not close a Durable Stream, even if it has no messages", async () => {
    await make(gateway, "text");
    assert.equal((await ask(gateway, "POST", "text", "[]", { ...json, "stream-closed": "true" })).status, 409);
    assert.equal((await ask(gateway, "POST", "text", "a", { "content-type": "undefined", "stream-closed": "true" })).status, 400);
    assert.equal((await streamInfo(gateway, "text")).closed, undefined);
  });

  test("a WebSocket message that is nested too deep is refused with its ref", async () => {
    const nested = (depth) => `${'["]\\"",'.repeat(depth)}"\\\\"${"]".repeat(depth)}`;
    await withWs(gateway, "", async (socket) => {
      for (const [ref, [members, type]] of [
        [`"payload":${nested(65)}`, "invalid-payload"],
        [`"payload":${nested(50_000)}`, "invalid-payload"],
        [`"payload":${nested(64)},"@context":${nested(50_000)}`, "invalid-request"],
      ].entries()) {
        socket.send(`{"@type":"Publish","stream":"deep",${members},"ref":${ref}}`);
        const answer = await socket.next();
        assert.deepEqual([answer.type, answer.ref], [type, ref], answer.detail);
      }
    });
    assertProblem(await get(at("deep")), 404, "unknown-stream");
  });

  test("a name with a lone surrogate in a WebSocket message is an invalid name", async () => {
    await withWs(gateway, "", async (socket) => {
      for (const name of ["a\ud800", "\udc00b"]) {
        for (const message of [
          { "@type": "Publish", stream: name, payload: 1 },
          { "@type": "Publish", stream: "s", key: name, payload: 1 },
          { "@type": "SaveOffset", stream: "s", consumer: name, offset: 0 },
          { "@type": "Unsubscribe", stream: { "@id": name } },
          { match: name },
        ]) {
          assert.equal((await socket.ask(message)).type, "invalid-name", JSON.stringify(message));
        }
      }
    });
  });
});
