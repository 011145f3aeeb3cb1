// engines: sqlite postgres
// builds: broad asan
//
// Text that is published piece by piece reaches readers of format=payload as the same text.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ask, durableArgs, make } from "../../support/durable.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, publish, readAll } from "../../support/http.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { withSse } from "../../support/sse.mjs";

const plainText = { "content-type": "text/plain" };
const cloudEvent = { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "/chat", "ce-type": "piece" };
const utf8EventStream = "text/event-stream; charset=utf-8";

describe("text pieces", () => {
  const gateway = sharedGateway({ args: durableArgs });
  const { get, post } = requestsTo(gateway);

  /** The data of the first `count` unnamed messages. */
  const messagesOf = (path, count, options = {}) =>
    withSse(gateway, path, options, async (stream) => {
      assert.equal(stream.headers["content-type"], utf8EventStream, path);
      const messages = [];
      while (messages.length < count) {
        const { event, data } = await stream.next();
        if (event === undefined && data !== undefined) messages.push(data);
      }
      return messages;
    });
  const payloadsOf = (stream, count) => messagesOf(at(stream, "/events?after=0&format=payload"), count);

  test("event streams of several streams, patterns and Durable Streams name their charset", async () => {
    await make(gateway, "named", "✅", { "content-type": "text/plain; charset=UTF-8" });
    for (const path of ["/events?stream=named&stream=other", "/events?match=nam*", "/ds/named?offset=-1&live=sse"]) {
      await withSse(gateway, path, {}, (stream) => assert.equal(stream.headers["content-type"], utf8EventStream, path));
    }
  });

  test("a piece keeps its line breaks even if it is valid JSON", async () => {
    const pieces = ["See ", "[2]\n\n", "\n{}", '{\n  "a": 1\n}\n', "[3]", "\n", " end"];
    for (const [stream, headers] of [
      ["breaks.plain", plainText],
      ["breaks.cloud", { "content-type": "Text/Plain; charset=utf-8", ...cloudEvent }],
    ]) {
      for (const piece of pieces) await publish(gateway, stream, piece, { headers });
      assert.deepEqual(await payloadsOf(stream, pieces.length), pieces);
      assert.deepEqual(await messagesOf(`/events?match=${stream}&after=0&format=payload`, pieces.length), pieces);
    }
  });

  test("JSON sent as text is still JSON for all other readers, and JSON sent as JSON stays on one line", async () => {
    const body = '{"a":\n1}\n';
    await publish(gateway, "json", body, { headers: { ...plainText, "idempotency-key": "k" } });
    assert.equal(await publish(gateway, "json", body, { headers: { "idempotency-key": "k" } }), 1);
    await publish(gateway, "json", body);

    const envelopes = (await readAll(gateway, "json")).map(({ contentType, payload }) => [contentType, payload]);
    assert.deepEqual(envelopes, Array(2).fill([undefined, { a: 1 }]));
    const cloudEvents = (await readAll(gateway, "json", { query: "format=cloudevents" })).map(({ datacontenttype, data }) => [datacontenttype, data]);
    assert.deepEqual(cloudEvents, Array(2).fill(["application/json", { a: 1 }]));
    assert.deepEqual((await get("/ds/json?offset=-1")).json, [{ a: 1 }, { a: 1 }]);
    assert.deepEqual(await payloadsOf("json", 2), [body, '{"a": 1} ']);
  });

  test("a piece that ends within a character, or falsely claims to be UTF-8, is refused", async () => {
    for (const [type, body] of [
      ["text/plain", Buffer.from("é").subarray(0, 1)],
      ["text/markdown", Buffer.from("done 😀").subarray(0, -1)],
      ["text/plain; charset=utf-8", Buffer.from("é noir").subarray(1)],
    ]) {
      assert.match(assertProblem(await post("split", body, { "content-type": type }), 400, "invalid-payload", type).detail, /UTF-8/);
    }
    assertProblem(await get(at("split")), 404, "unknown-stream");
  });

  test("stored text that is not UTF-8 has replacement characters as a payload, and its bytes in the envelope", async () => {
    const latin1 = Buffer.from("thé vert\n", "latin1");
    await make(gateway, "bytes");
    await publish(gateway, "bytes", latin1, { headers: plainText });
    await ask(gateway, "POST", "bytes", Buffer.from("€é").subarray(0, -1));

    assert.deepEqual(await payloadsOf("bytes", 2), ["th\ufffd vert\n", "€\ufffd"]);
    assert.equal((await readAll(gateway, "bytes"))[0].payload["@value"], latin1.toString("base64"));
  });

  test("format=payload selects the event stream unless Accept prefers another type", async () => {
    await publish(gateway, "chosen", "hello", { headers: plainText });
    for (const start of [at("chosen", "/events?"), "/events?prefix=chosen&", "/events?match=chosen&"]) {
      const path = `${start}after=0&format=payload`;
      assert.deepEqual(await messagesOf(path, 1, { headers: { accept: "*/*" } }), ["hello"]);
      assert.match(assertProblem(await get(path, { accept: "application/json, */*" }), 400, "invalid-parameter").detail, /Accept/);
    }
  });
});
