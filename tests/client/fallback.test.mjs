// engines: sqlite
// builds: broad release
//
// Where WebSockets do not get through, server-sent events do.

import assert from "node:assert/strict";
import http from "node:http";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";

/** A proxy as some offices have it: it forwards requests, and does as told with an upgrade. */
async function officeProxy(t, gateway, onUpgrade) {
  const upstreams = new Set();
  const server = http.createServer((request, response) => {
    const { method, url, headers } = request;
    const upstream = http.request({ host: "127.0.0.1", port: gateway.port, method, path: url, headers }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers);
      answer.pipe(response);
    });
    upstreams.add(upstream);
    response.on("close", () => {
      upstreams.delete(upstream);
      upstream.destroy();
    });
    upstream.on("error", () => response.destroy());
    request.pipe(upstream);
  });
  const proxy = { upgrades: 0, server, requests: upstreams };
  server.on("upgrade", (_, socket) => {
    proxy.upgrades += 1;
    socket.on("error", () => {});
    onUpgrade(socket);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  proxy.base = `http://127.0.0.1:${server.address().port}`;
  return proxy;
}

describe("a client whose WebSocket worked", () => {
  const gateway = sharedGateway();

  it("does not change its way for one that failed", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const urls = [];
    class Flaky extends WebSocket {
      constructor(url) {
        super(urls.length === 1 ? "ws://127.0.0.1:1" : url);
        urls.push(url);
      }
    }
    const client = connect(t, proxy, { WebSocket: Flaky });
    const ways = [];
    client.onStatus(({ transport }) => ways.push(transport));
    const reader = record(client, "s");
    await reader.isIn("live");

    proxy.cut();
    await until(() => urls.length === 3, "a third WebSocket");
    await reader.isIn("live");

    assert.ok(!ways.includes("sse"), `${ways}`);
  });
});

describe("behind a proxy without WebSockets", () => {
  const gateway = sharedGateway();
  // A stall of the gateway could otherwise make the client poll.
  const withoutPolling = { transports: ["websocket", "sse"] };
  const refuse = (socket) => socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");

  it("a client goes on with server-sent events, and publishes", async (t) => {
    await fill(gateway, "s", 3);
    const proxy = await officeProxy(t, gateway, refuse);
    const client = connect(t, proxy, withoutPolling);
    const reader = record(client, "s", { after: 0 });

    await reader.isIn("live");
    await client.publish("s", { n: 4 });
    await reader.reached(4);

    assertDense(reader.numbers, 1, 4);
    assert.deepEqual(reader.states, ["catching-up", "live"]);
    assert.deepEqual(client.status, { state: "open", transport: "sse" });
    assert.ok(proxy.upgrades >= 1);
  });

  it("many streams need few connections", async (t) => {
    const proxy = await officeProxy(t, gateway, refuse);
    const client = connect(t, proxy, withoutPolling);
    const names = Array.from({ length: 20 }, (_, i) => `many/${i} é&=`);
    for (const name of names) await fill(gateway, name, 2);
    const readers = names.map((name) => record(client, name, { after: 1 }));
    const isOne = () => proxy.requests.size === 1;

    for (const reader of readers) await reader.isIn("live");
    await until(isOne, "one event stream for all");
    for (const name of names) await publish(gateway, name, { n: 3 });
    for (const reader of readers) await reader.reached(3);
    readers[0].subscription.close();
    for (const name of names) await publish(gateway, name, { n: 4 });
    for (const reader of readers.slice(1)) await reader.reached(4);

    assertDense(readers[0].numbers, 2, 3);
    for (const reader of readers.slice(1)) assertDense(reader.numbers, 2, 4);
    await until(isOne, "one event stream for the rest");
  });

  it("a gap in one of many streams leaves the others alone", async (t) => {
    await fill(gateway, "good", 2);
    await fill(gateway, "bad", 2);
    const gap = { "@type": "GapSignal", stream: "bad", oldestAvailable: 1, head: 2, reason: "trimmed" };
    let gaps = 0;
    // What a gateway answers whose log of one stream was trimmed a moment ago.
    const gapOnce = (url, init) => {
      const isAboutBoth = new URL(url).searchParams.getAll("stream").length === 2;
      if (!isAboutBoth || gaps++ > 0) return fetch(url, init);
      return Promise.resolve(new Response(`event: gap\ndata: ${JSON.stringify(gap)}\n\n`));
    };
    const client = connect(t, gateway, { transport: "sse", fetch: gapOnce });
    const good = record(client, "good", { after: 0 });
    const bad = record(client, "bad", { after: 0 });

    await until(() => bad.gaps.length === 1, "the gap");
    await bad.isIn("live");
    await publish(gateway, "good", { n: 3 });
    await good.reached(3);

    assertDense(good.numbers, 1, 3);
    assert.deepEqual(good.states, ["catching-up", "live"]);
    assertDense(bad.numbers, 1, 2);
    assert.deepEqual(bad.states, ["recovering", "live"]);
  });

  it("one stream that is refused leaves the others alone", async (t) => {
    await fill(gateway, "allowed", 2);
    const client = connect(t, gateway, { transport: "sse" });
    const refused = record(client, "x".repeat(600), { after: 0 });
    const allowed = record(client, "allowed", { after: 0 });

    await assert.rejects(refused.subscription.closed, { code: "invalid-name" });
    await allowed.isIn("live");

    assertDense(allowed.numbers, 1, 2);
  });
});
