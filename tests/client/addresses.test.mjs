// engines: sqlite
// builds: release
// tools: chromium
//
// Where the client finds the gateway's parts: at their usual places below its URL, until an answer names others.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { describe, it } from "node:test";
import { createProxyMiddleware } from "http-proxy-middleware";
import WebSocket from "ws";
import { sharedBrowser } from "../support/browser.mjs";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";

/** Has only `/events` where it usually is, and all else below `moved`: a path, or a whole URL. It says so in its links. */
async function movingProxy(t, gateway, moved) {
  const asked = [];
  const move = (links) => links?.replaceAll("<replication", `<${moved}/replication`).replaceAll('"streams/', `"${moved}/streams/`);
  const pass = createProxyMiddleware({
    target: gateway.base,
    pathRewrite: { "^/moved": "" },
    on: {
      proxyRes({ headers }) {
        for (const name of ["link", "link-template"]) if (headers[name]) headers[name] = move(`${headers[name]}`);
      },
    },
  });
  const isThere = ({ method, url }) => {
    const path = url.split("?")[0];
    asked.push(`${method} ${path}`);
    return path === "/events" || path.startsWith("/moved/");
  };
  const server = http.createServer((request, response) => (isThere(request) ? pass(request, response) : response.writeHead(404).end()));
  const sockets = new Set();
  server.on("upgrade", (request, socket, head) => {
    sockets.add(socket);
    if (isThere(request)) pass.upgrade(request, socket, head);
    else socket.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
  });
  const cut = () => {
    server.closeAllConnections();
    for (const socket of sockets) socket.destroy();
  };
  t.after(() => {
    server.close();
    cut();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { base: `http://127.0.0.1:${server.address().port}`, asked };
}

describe("the client's addresses", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("are those that the first answer links to", async (t) => {
    await fill(gateway, "a/b", 2);
    const proxy = await movingProxy(t, gateway, "/moved");
    // The client's trial of WebSocket must fail until the requests over HTTP are done.
    let allowsSockets = false;
    class Socket extends WebSocket {
      constructor(url) {
        super(allowsSockets ? url : url.replace("/moved", ""));
      }
    }
    const client = connect(t, proxy, { WebSocket: Socket, transports: ["websocket", "sse"] });
    const reader = record(client, "a/b", { after: 0 });
    await reader.isIn("live");

    await client.publish("a/b", { n: 3 });
    await client.saveOffset("a/b", "me", 1);
    const page = await client.read("a/b", { limit: 1 });
    assert.equal(page[0].sequence, 3);
    allowsSockets = true;
    await until(() => client.status.transport === "websocket" && client.status.state === "open", "a WebSocket where it is now");
    await client.publish("a/b", { n: 4 });
    await reader.reached(4);

    assertDense(reader.numbers, 1, 4);
    assert.deepEqual(
      [...new Set(proxy.asked)],
      [
        "GET /replication",
        "GET /events",
        "POST /moved/streams/a%2Fb/events",
        "PUT /moved/streams/a%2Fb/consumers/me",
        "GET /moved/streams/a%2Fb/events",
        "GET /moved/replication",
      ],
    );
  });

  it("are never another origin's, which would get the token", async (t) => {
    const proxy = await movingProxy(t, gateway, gateway.base);
    const client = connect(t, proxy, { transport: "sse" });
    await record(client, "s").isIn("live");

    await assert.rejects(client.read("s"), { code: "http-404" });

    assert.deepEqual(proxy.asked, ["GET /events", "GET /streams/s/events"]);
  });

  it("are the same where a wrapper makes each answer anew", async (t) => {
    const base = await startPrefixProxy(t, gateway, "/live");
    const wrapped = async (...request) => {
      const answer = await fetch(...request);
      return new Response(answer.body, answer); // Has no URL.
    };
    const client = connect(t, { base }, { transport: "sse", fetch: wrapped });

    await client.publish("wrapped", 1);
    assert.equal((await client.read("wrapped")).length, 1);

    assert.equal((await client.publish("wrapped", 2)).sequence, 2);
  });

  for (const transport of transports) {
    it(`are below a path that a proxy adds without a word, over ${transport}`, async (t) => {
      const stream = `below ${transport}`;
      await fill(gateway, stream, 2);
      const base = await startPrefixProxy(t, gateway, "/live");
      const page = await open(t, `${base}healthz`);

      const seen = await page.evaluate(
        async ([transport, stream]) => {
          const { createClient } = await import("/live/streamld/client.js");
          const client = createClient({ url: "/live", transport });
          const subscription = client.subscribe(stream, { after: 0 });
          const numbers = [];
          for await (const { sequence } of subscription) {
            numbers.push(sequence);
            if (sequence === 2) await client.publish(stream, { n: 3 });
            if (sequence === 3) break;
          }
          const { offset } = await client.saveOffset(stream, "me", 3);
          const stored = await client.read(stream);
          client.close();
          return { numbers, offset, stored: stored.length };
        },
        [transport, stream],
      );

      assert.deepEqual(seen, { numbers: [1, 2, 3], offset: 3, stored: 3 });
    });
  }
});
