// engines: sqlite postgres
// builds: broad asan
//
// An SSE response ends normally only if its stream is complete, or if its last event says why it ends.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo } from "../../support/http.mjs";
import { sse } from "../../support/requests.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

const endOf = (stream) => within(stream.ended, "the end of the response");

test("an abandoned stream is aborted unless an `end` event reports it, and a reconnect gets an error", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "whole", 1, { query: "?close=true" });
  await publish(gateway, "half", 1);
  await call(gateway, "PUT", at("half", "/lease?ttl=1"));
  await until(async () => (await streamInfo(gateway, "half")).reason === "abandoned", "the end of the lease");

  for (const [query, ending, status] of [
    ["stream=whole&format=payload", "end", 204],
    ["stream=half", "end", 409],
    ["stream=half&format=payload", "cut", 409],
    ["stream=half&position=none", "cut", 409],
    ["stream=half&stream=whole&format=payload", "cut", 409],
    ["stream=half&format=payload&gap=event", "end", 204],
  ]) {
    const path = `/events?${query}&after=0`;
    const id = await withSse(gateway, path, {}, async (stream) => {
      await stream.message();
      assert.equal(await endOf(stream), ending, query);
      return stream.parser.lastEventId;
    });
    const again = await call(gateway, "GET", path, { headers: { ...sse, "last-event-id": id } });
    assert.equal(again.status, status, query);
    if (status === 409) assertProblem(again, 409, "stream-closed");
  }
});

test("a shutdown sends `retry:` and aborts the response, unless a `disconnect` event reports it", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "s", 1);
  const endings = { "stream=s": "cut", "stream=s&format=payload": "cut", "match=s&gap=event": "cut", "stream=s&disconnect=event": "end" };
  const streams = await Promise.all(Object.keys(endings).map((query) => openSse(gateway, `/events?${query}&after=0`)));
  for (const stream of streams) await stream.message();

  await gateway.stop();

  assert.deepEqual(await Promise.all(streams.map(endOf)), Object.values(endings));
  for (const { text } of streams) assert.match(text, /\n\nretry: \d+\n\n/);
});

test("the empty response of a temporary failure is aborted", async (t) => {
  const gateway = await startGateway(t, { args: ["--max-connections-per-address", "1"] });
  await withSse(gateway, at("s", "/events"), {}, async (first) => {
    await first.named("position");
    await withSse(gateway, at("s", "/events"), {}, async (second) => {
      assert.deepEqual([second.status, second.headers["retry-after"], await endOf(second)], [200, "1", "cut"]);
      assert.match(second.text, /^retry: \d+\n\n$/);
    });
  });
});
