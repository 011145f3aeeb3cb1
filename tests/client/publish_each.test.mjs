// engines: sqlite
// builds: broad release
//
// Streaming publishes with `client.publishEach`.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { streamInfo } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

/** A response whose body the test writes. */
function openResponse(contentType) {
  const source = { isCanceled: false };
  const body = new ReadableStream({
    start(controller) {
      source.write = (text) => controller.enqueue(Buffer.from(text));
      source.fail = (error) => controller.error(error);
    },
    cancel: () => (source.isCanceled = true),
  });
  return Object.assign(source, { response: new Response(body, { headers: { "Content-Type": contentType } }) });
}

describe("publishEach", () => {
  const gateway = sharedGateway({ args: ["--max-payload", "1024"] });
  const payloadsOf = async (client, stream) => (await client.read(stream)).map(({ payload }) => payload);

  it("delivers an event before its source ends", async (t) => {
    const client = connect(t, gateway);
    const seen = record(client, "piped", { after: 0 });
    async function* tokens() {
      yield "one\n";
      await seen.reached(1);
      yield { two: 2 };
    }
    const { count, first, last } = await client.publishEach("piped", tokens(), { key: "k", close: true });
    await seen.subscription.closed;

    assert.deepEqual([count, first, last, seen.subscription.endReason], [2, 1, 2, undefined]);
    assert.deepEqual(
      seen.events.map(({ payload }) => payload),
      ["one\n", { two: 2 }],
    );
    assert.equal(seen.events[1].key, "k");
  });

  it("accepts a response with SSE or plain text, and an empty source", async (t) => {
    const client = connect(t, gateway);
    const headers = { "Content-Type": "text/event-stream; charset=utf-8" };
    await client.publishEach("forms", new Response('data: {"n":1}\n\n', { headers }));
    await client.publishEach("forms", new Response("a\r\nb"));
    assert.deepEqual(await client.publishEach("forms", []), { stream: "forms", count: 0 });
    assert.deepEqual(await payloadsOf(client, "forms"), [{ n: 1 }, "a", "b"]);
  });

  it("rejects a failed response and raw bytes", async (t) => {
    const client = connect(t, gateway);
    await assert.rejects(client.publishEach("wrong", new Response("busy", { status: 429 })), /HTTP status 429/);
    await assert.rejects(client.publishEach("wrong", new Response("bytes").body), /wrap it in a Response/);
  });

  it("reports what was stored before a rejected event, and cancels the source", async (t) => {
    const source = openResponse("application/x-ndjson");
    source.write(`1\n2\n"${"c".repeat(2000)}"\n`);
    await assert.rejects(connect(t, gateway).publishEach("large", source.response), {
      code: "payload-too-large",
      stored: { count: 2, first: 1, last: 2 },
    });
    await until(() => source.isCanceled, "the cancellation");
  });

  it("notices an error response while its source never waits", async (t) => {
    const client = connect(t, gateway);
    await client.closeStream("closed");
    let remaining = 100_000;
    function* numbers() {
      while (remaining > 0) yield remaining--;
    }
    await assert.rejects(client.publishEach("closed", numbers()), { code: "stream-closed" });
    assert.ok(remaining > 0);
  });

  for (const cause of ["source", "signal", "client"]) {
    it(`leaves the stream open for a retry if the ${cause} ends the call`, async (t) => {
      const [client, other] = [connect(t, gateway), connect(t, gateway)];
      const source = openResponse("text/plain");
      const stop = new AbortController();
      const options = { close: true, idempotencyKey: "job" };
      const call = client.publishEach(cause, source.response, { ...options, signal: stop.signal });
      source.write("a\n");
      await record(other, cause, { after: 0 }).reached(1);

      const error = new Error("the model failed");
      if (cause === "source") source.fail(error);
      else if (cause === "signal") stop.abort(error);
      else client.close();
      await assert.rejects(call, cause === "client" ? { code: "closed" } : error);

      const { count, skipped } = await other.publishEach(cause, new Response("a\nb\n"), options);
      assert.deepEqual([count, skipped], [2, 1]);
      assert.deepEqual(await payloadsOf(other, cause), ["a", "b"]);
      assert.equal((await streamInfo(gateway, cause)).closed, true);
    });
  }

  it("asks for a current token, because it cannot repeat the request", async (t) => {
    const token = t.mock.fn(() => undefined);
    const client = connect(t, gateway, { token });
    for (const payload of [1, 2]) await client.publishEach("tokens", [payload]);
    assert.equal(token.mock.callCount(), 2);
  });
});
