// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// How soon a reader behind a proxy has its first byte, and each event. The figures are printed; since the machine may be
// busy, only the quickest is judged (a proxy that buffers is slower by far each time, or sends nothing at all).

import assert from "node:assert/strict";
import http2 from "node:http2";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { spread } from "../support/delays.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import * as proxies from "../support/proxies.mjs";
import { RawConnection } from "../support/raw.mjs";
import { openSse, SseParser } from "../support/sse.mjs";
import { Inbox, until, within } from "../support/wait.mjs";
import { WsClient, withWs } from "../support/websocket.mjs";

const tries_min = 10;
const ms_max = 150; // Of the settings in docker/.
const plain_ms_max = 500; // HAProxy by itself waits 200 ms for more to send.

async function firstByteTime(proxy, stream) {
  const begin = performance.now();
  const reader = await openSse(proxy, at(stream, "/events"));
  await reader.next();
  reader.close();
  return performance.now() - begin;
}

/** From before the publish, at the gateway itself, until the reader behind the proxy has the event. */
async function eventTime(gateway, stream, next) {
  const begin = performance.now();
  const published = publish(gateway, stream, {});
  await next();
  const time = performance.now() - begin;
  await published;
  return time;
}

/** Runs `use` with what gives the next event of a stream over HTTP/2, as a browser has it. */
async function withHttp2(proxy, stream, use) {
  const session = http2.connect(`https://localhost:${proxy.tlsPort}`, { rejectUnauthorized: false });
  try {
    const request = session.request({ ":path": at(stream, "/events"), accept: "text/event-stream" });
    const head = await within(new Promise((resolve, reject) => request.once("response", resolve).once("error", reject)), "an answer over HTTP/2");
    assert.equal(head[":status"], 200);
    const inbox = new Inbox();
    const parser = new SseParser((event) => inbox.push(event));
    request.on("data", (bytes) => parser.feed(bytes));
    await inbox.next("the position");
    return await use(() => inbox.next("an event"));
  } finally {
    session.destroy();
  }
}

/** Measures on until it was quick once. */
async function assertSoon(t, what, measure, most) {
  const times = [];
  await until(async () => {
    times.push(await measure());
    return times.length >= tries_min && Math.min(...times) < most;
  }, `${what} within ${most} ms`);
  t.diagnostic(`${what}: median ${spread(times).p50.toFixed(1)} ms, at best ${Math.min(...times).toFixed(1)} ms`);
}

describe("through a proxy", () => {
  const gateway = sharedGateway({ args: ["--insecure-open"] });

  const kinds = {
    "nginx with nothing but proxy_pass": (t) => proxies.plainNginx(t, gateway),
    "HAProxy with Debian's defaults": (t) => proxies.plainHaproxy(t, gateway),
    "Caddy with nothing but reverse_proxy": (t) => proxies.plainCaddy(t, gateway),
    "docker/nginx.conf": (t) => proxies.shippedNginx(t, [gateway]),
    "docker/haproxy.cfg": (t) => proxies.shippedHaproxy(t, [gateway]),
    "docker/Caddyfile": (t) => proxies.shippedCaddy(t, [gateway]),
  };
  for (const [name, start] of Object.entries(kinds)) {
    test(`${name}: a reader has its first byte and each event at once`, async (t) => {
      const proxy = await start(t);
      const stream = `latency of ${name}`;
      const most = name.startsWith("docker/") ? ms_max : plain_ms_max;
      const assertEventsSoon = (what, next) => assertSoon(t, what, () => eventTime(gateway, stream, next), most);

      await assertSoon(t, "first byte", () => firstByteTime(proxy, stream), most);

      const reader = await openSse(proxy, at(stream, "/events"));
      await reader.named("position");
      await assertEventsSoon("event stream", () => reader.message());
      reader.close();

      if (proxy.tlsPort) await withHttp2(proxy, stream, (next) => assertEventsSoon("event stream over HTTP/2", next));

      // nginx has to be told of WebSocket, the others know it.
      const speaksWebSocket = name.startsWith("nginx") ? await proxies.plainNginx(t, gateway, { location: proxies.websocketLines }) : proxy;
      await withWs(speaksWebSocket, "", async (client) => {
        await client.ask({ stream });
        await assertEventsSoon("WebSocket", () => client.frame(stream));
      });
    });
  }

  test("nginx that was not told of WebSocket passes on what the gateway says is missing", async (t) => {
    const proxy = await proxies.plainNginx(t, gateway);

    await assert.rejects(WsClient.open(proxy), (refusal) => refusal.status === 426 && /upgrade/i.test(refusal.text));
  });

  test("docker/nginx.conf leaves a long range at the gateway until it is read, and keeps it on no disk", async (t) => {
    const stream = "long range";
    const events_of_1_MB = 80; // More than the kernel keeps for two connections, one of which may have 32 MB.
    for (let n = 0; n < events_of_1_MB; n += 1) await publish(gateway, stream, `"${"x".repeat(1_000_000)}"`);
    const nginx = await proxies.shippedNginx(t, [gateway]);
    const sentBefore = await metric(gateway, "streamld_sent_bytes_total");

    const reader = await RawConnection.open(nginx.port);
    t.after(() => reader.destroy());
    reader.socket.pause();
    reader.write(`GET ${at(stream, "/events")} HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n`);

    let sent = 0;
    await until(async () => {
      const before = sent;
      await pause(200); // So long without a byte is a standstill.
      sent = (await metric(gateway, "streamld_sent_bytes_total")) - sentBefore;
      return sent > 1_000_000 && sent - before < 100_000; // Metrics are bytes, too.
    }, "nothing more is sent");
    assert.ok(sent < events_of_1_MB * 1_000_000 * 0.8, `${sent} bytes have left the gateway, and nobody reads`);
  });

  test("names keep their encoded slashes, and a page of the proxy's own origin may publish", async (t) => {
    const shipped = [proxies.shippedNginx, proxies.shippedHaproxy, proxies.shippedCaddy];
    for (const start of shipped) {
      const proxy = await start(t, [gateway]);
      const stream = `a/b ü ${start.name}`;

      await publish(proxy, stream, { from: "a browser" }, { headers: { host: `localhost:${proxy.port}`, origin: `http://localhost:${proxy.port}` } });

      const answer = await call(gateway, "GET", at(stream, "/events"));
      assert.equal(answer.json.events[0].streamId, stream);
    }
  });
});
