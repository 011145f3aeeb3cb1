// engines: sqlite
// builds: broad release
//
// Subscriptions that the gateway answers late, or tells to return later.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { connect, record } from "../support/client.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { openSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

for (const options of [{ transport: "sse" }, { transport: "polling" }, { transports: ["sse", "polling"] }])
  test(`${Object.values(options)}: a subscription starts although each search takes 50 seconds`, async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "long", { rare: true });
    const clock = new Clock(t);
    let running = 0;
    const slowFetch = async (url, init) => {
      if (new URL(url).searchParams.has("last")) await new Promise((resolve) => setTimeout(resolve, 50_000));
      running += 1;
      return fetch(url, init).finally(() => running--);
    };
    const seen = record(connect(t, gateway, { ...options, fetch: slowFetch }), "long", { where: { rare: true }, last: 1 });

    await clock.advanceUntil(
      () => seen.numbers.length > 0,
      "the event",
      () => running === 0,
    );
  });

test("after an aborted response, the client obeys `retry:` and does not fall back to polling", async (t) => {
  // The gateway chooses its delay at random, so a stand-in sends the response of a temporary failure.
  const responses = [];
  const server = createServer((_, response) => {
    responses.push(response);
    response.writeHead(200, { "Content-Type": "text/event-stream" }).write("retry: 20000\n\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const abortOnceRead = async (url, init) => {
    const response = await fetch(url, init);
    const transform = (chunk, output) => {
      output.enqueue(chunk);
      responses.at(-1).socket.resetAndDestroy();
    };
    return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
  };
  const site = { base: `http://127.0.0.1:${server.address().port}` };
  const client = connect(t, site, { transports: ["sse", "polling"], retry: { minimum: 20, maximum: 30_000 }, fetch: abortOnceRead });
  const begunAt = Date.now();

  record(client, "orders");

  await until(() => client.status.state === "waiting", "the delay");
  assert.ok(client.status.retryAt >= begunAt + 20_000);
  assert.equal(responses.length, 1);
});

test("the client waits after a temporary failure even if the abort discards `retry:`", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "1", "--max-connections", "1"] });
  const other = await openSse(gateway, "/streams/orders/events");
  t.after(() => other.close());
  const requests = [];
  const discardingFetch = async (url, init) => {
    requests.push(url);
    const response = await fetch(url, init);
    await response.text().catch(() => {});
    return new Response(new ReadableStream({ pull: (body) => body.error(new TypeError("network error")) }), response);
  };
  const client = connect(t, gateway, { transports: ["sse", "polling"], retry: { minimum: 20, maximum: 30_000 }, fetch: discardingFetch });
  const begunAt = Date.now();

  record(client, "orders");

  await until(() => client.status.state === "waiting", "the delay");
  assert.ok(client.status.retryAt >= begunAt + 1000);
  assert.equal(requests.length, 1);
});
