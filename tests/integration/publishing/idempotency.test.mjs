// engines: sqlite postgres
// builds: quick asan
//
// An idempotency key makes a repeated publish one event.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo } from "../../support/http.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("idempotency", () => {
  const gateway = sharedGateway();
  const post = (stream, token, body, { query = "", headers = {} } = {}) =>
    call(gateway, "POST", at(stream, `/events${query}`), { headers: { "idempotency-key": token, ...headers }, body });

  test("the same publish again gets the first answer and makes no second event", async () => {
    const first = await post("idem", "t-1", '{"a":1}');
    await publish(gateway, "idem", { other: true });
    const again = await post("idem", "t-1", '{"a":1}');

    assert.equal(first.status, 201);
    assert.equal(first.headers["idempotency-replayed"], undefined);
    assert.equal(again.status, 201);
    assert.equal(again.headers["idempotency-replayed"], "true");
    assert.equal(again.text, first.text);
    assert.equal(again.headers.location, first.headers.location);
    assert.equal((await streamInfo(gateway, "idem")).head, 2);
  });

  test("the token with anything else is a conflict", async () => {
    await post("idem-other", "t", '{"a":1}', { query: "?key=k" });

    for (const [what, answer] of [
      ["body", await post("idem-other", "t", '{"a":2}', { query: "?key=k" })],
      ["spelling", await post("idem-other", "t", '{"a": 1}', { query: "?key=k" })],
      ["key", await post("idem-other", "t", '{"a":1}')],
      ["other key", await post("idem-other", "t", '{"a":1}', { query: "?key=l" })],
      ["snapshot", await post("idem-other", "t", '{"a":1}', { query: "?key=k&snapshot=true" })],
      ["content type", await post("idem-other", "t", '{"a":1}', { query: "?key=k", headers: { "content-type": "application/ld+json" } })],
      ["batch", await post("idem-other", "t", '{"a":1}', { query: "?key=k", headers: { "content-type": "application/x-ndjson" } })],
    ]) {
      assertProblem(answer, 422, "idempotency-conflict", what);
    }
    assert.equal((await streamInfo(gateway, "idem-other")).head, 1);
  });

  test("a token belongs to its stream", async () => {
    await post("idem-a", "shared", "1");

    const other = await post("idem-b", "shared", "2");

    assert.equal(other.status, 201, other.text);
    assert.equal(other.headers["idempotency-replayed"], undefined);
  });

  test("a batch repeats as a whole", async () => {
    const headers = { "content-type": "application/x-ndjson" };

    const first = await post("idem-batch", "b", "1\n2\n3\n", { headers });
    const again = await post("idem-batch", "b", "1\n2\n3\n", { headers });
    const shorter = await post("idem-batch", "b", "1\n2\n", { headers });

    assert.deepEqual(first.json, { stream: "idem-batch", first: 1, last: 3 });
    assert.deepEqual(again.json, first.json);
    assert.equal(again.headers["idempotency-replayed"], "true");
    assertProblem(shorter, 422, "idempotency-conflict");
    assert.equal((await streamInfo(gateway, "idem-batch")).head, 3);
  });

  test("HTTP and WebSocket share the tokens", async () => {
    await withWs(gateway, "", async (socket) => {
      const publishTo = { "@type": "Publish", stream: "idem-ws", payload: { a: 1 }, idempotencyKey: "w-1" };

      const first = await socket.ask(publishTo);
      const again = await socket.ask(publishTo);
      const byHttp = await post("idem-ws", "w-1", '{"a":1}');
      const http = await post("idem-ws", "h-1", '{"b":2}');
      const bySocket = await socket.ask({ ...publishTo, payload: { b: 2 }, idempotencyKey: "h-1" });
      const conflict = await socket.ask({ ...publishTo, payload: { b: 3 } });

      assert.deepEqual([first["@type"], first.sequence, first.replayed], ["Published", 1, undefined]);
      assert.deepEqual([again.sequence, again.replayed], [1, true]);
      assert.deepEqual([byHttp.status, byHttp.json.sequence, byHttp.headers["idempotency-replayed"]], [201, 1, "true"]);
      assert.deepEqual([http.json.sequence, bySocket.sequence, bySocket.replayed], [2, 2, true]);
      assert.deepEqual([conflict["@type"], conflict.type], ["Error", "idempotency-conflict"]);
      assert.equal((await streamInfo(gateway, "idem-ws")).head, 2);
    });
  });

  test("fifty at once make one event", async () => {
    const answers = await Promise.all(Array.from({ length: 50 }, () => post("idem-50", "same", '{"once":true}')));

    assert.deepEqual([...new Set(answers.map((answer) => answer.status))], [201]);
    assert.deepEqual([...new Set(answers.map((answer) => answer.json.sequence))], [1]);
    assert.equal(answers.filter((answer) => answer.headers["idempotency-replayed"] === "true").length, 49);
    assert.equal((await streamInfo(gateway, "idem-50")).head, 1);
  });

  test("a repeat is recognised before a precondition is looked at", async () => {
    const headers = { "if-none-match": "*" };

    const first = await post("idem-pre", "p", "{}", { headers });
    const again = await post("idem-pre", "p", "{}", { headers });

    assert.equal(first.status, 201);
    assert.equal(again.status, 201);
    assert.equal(again.headers["idempotency-replayed"], "true");
  });

  test("a refused publish does not use the token up", async () => {
    const refused = await post("idem-refused", "r", "{}", { headers: { "if-match": '"5"' } });
    const invalid = await post("idem-refused", "r", "{bad");
    const accepted = await post("idem-refused", "r", '{"now":"good"}');

    assert.equal(refused.status, 412);
    assert.equal(invalid.status, 400);
    assert.equal(accepted.status, 201);
    assert.equal(accepted.headers["idempotency-replayed"], undefined);
  });

  test("a token outlives a restart", async (t) => {
    const own = await startGateway(t);
    const headers = { "idempotency-key": "kept" };
    await call(own, "POST", at("s", "/events"), { headers, body: "1" });
    await own.kill9();
    await own.start();

    const again = await call(own, "POST", at("s", "/events"), { headers, body: "1" });

    assert.equal(again.headers["idempotency-replayed"], "true");
    assert.equal((await streamInfo(own, "s")).head, 1);
  });
});
