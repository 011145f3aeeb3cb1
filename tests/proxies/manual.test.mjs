// The six configurations of docs/operations/proxies.md, with the real proxies and the gateway settings that the page gives.
// Only host names, ports and file paths are replaced.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect } from "node:http2";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { test } from "node:test";
import { connect as connectTls } from "node:tls";
import WebSocket from "ws";
import { namedBlock } from "../examples/support/named_block.mjs";
import { makeCertificate } from "../integration/support/certificate.mjs";
import { startGateway } from "../integration/support/gateway.mjs";
import { freePort } from "../integration/support/port.mjs";
import { until, within } from "../integration/support/wait.mjs";
import { changed, runPastedBlock, startServer } from "./support/proxies.mjs";

const page = "docs/operations/proxies.md";
const layouts = { host: { name: "events.example", prefix: "" }, path: { name: "app.example", prefix: "/live" } };
const clientAddress = "127.0.0.5";
const forgedHeaders = { forwarded: "for=127.0.0.9", "x-forwarded-for": "127.0.0.9", "x-forwarded-prefix": "/forged" };
const events = "streams/chat%2F7/events";

/** Starts the proxy and its gateway. `base` is the public URL, with a trailing slash. */
async function startSite(t, program, layout) {
  const { name, prefix } = layouts[layout];
  const gatewayAddress = `127.0.0.1:${await freePort()}`;
  const block = changed(namedBlock(page, `${program}-${layout}`), [
    [name, "localhost"],
    ["127.0.0.1:8080", gatewayAddress],
  ]).replace("127.0.0.1:3000", `127.0.0.1:${await freePort()}`);
  let tls;
  const proxy = await startServer(t, {}, async (server) => {
    tls = await makeCertificate(server.folder);
    return runPastedBlock[program](server, block, tls);
  });
  const config = proxy.write("streamld.conf", changed(namedBlock(page, `gateway-${layout}`), [[name, `localhost:${proxy.port}`]]));
  const gateway = await startGateway(t, { args: ["--config", config, "--listen", gatewayAddress] });
  return { proxy, gateway, ca: tls.text, base: new URL(`https://localhost:${proxy.port}${prefix}/`) };
}

/** An HTTP/2 client that connects from `clientAddress`. */
function openClient({ proxy, ca, base }) {
  const options = { host: "127.0.0.1", port: proxy.port, servername: "localhost", localAddress: clientAddress, ca, ALPNProtocols: ["h2"] };
  const session = connect(base.origin, { createConnection: () => connectTls(options) });
  const open = async (target, headers = {}, body = undefined) => {
    const url = new URL(target, base);
    assert.equal(url.origin, base.origin);
    const stream = session.request({ ":path": url.pathname + url.search, ":method": body ? "POST" : "GET", ...headers });
    stream.end(body);
    const [received] = await within(once(stream, "response"), `the response for ${url}`);
    return { status: received[":status"], headers: received, stream };
  };
  const request = async (...args) => {
    const response = await open(...args);
    return { ...response, text: await within(readText(response.stream), "the response body") };
  };
  const publish = (payload) => request(events, { "content-type": "application/json", origin: base.origin }, JSON.stringify(payload));
  return { open, request, publish, close: () => session.destroy() };
}

async function checkLinks(client) {
  await client.publish(1);
  const second = await client.publish(2);
  assert.deepEqual(JSON.parse(second.text), { stream: "chat/7", sequence: 2 });
  assert.equal(JSON.parse((await client.request(second.headers.location)).text).payload, 2);

  const firstPage = await client.request(`${events}?limit=1`, forgedHeaders);
  const [, next] = /<([^>]*)>; rel="next"/.exec(firstPage.headers.link);
  assert.equal(JSON.parse((await client.request(next)).text).events[0].sequence, 2);
}

async function checkSseAndClientAddress(client) {
  const { stream } = await client.open(events, { accept: "text/event-stream", ...forgedHeaders });
  let received = "";
  stream.on("data", (bytes) => (received += bytes));
  await until(() => received.includes("event: position"), "the start of the subscription");
  await client.publish("over SSE");
  await until(() => received.includes("over SSE"), "the event");

  const { subscriptions } = JSON.parse((await client.request("subscriptions")).text);
  assert.deepEqual(
    subscriptions.map((subscription) => subscription.client),
    [clientAddress],
  );
  stream.close();
}

async function checkWebSocket(client, { base, ca }) {
  const socket = new WebSocket(`wss://${base.host}${base.pathname}replication?stream=chat%2F7`, { ca, family: 4, origin: base.origin });
  await within(once(socket, "open"), "the WebSocket handshake");
  const message = once(socket, "message");
  await client.publish("over WebSocket");
  assert.equal(JSON.parse((await within(message, "the event"))[0]).event.payload, "over WebSocket");
  socket.terminate();
}

async function checkDashboard(client, { base }) {
  const { text } = await client.request("", { accept: "text/html" });
  const assets = [...text.matchAll(/(?:src|href)="([^"]*\.(?:js|css)[^"]*)"/g)].map(([, url]) => url);
  assert.ok(assets.length > 0, text);
  for (const asset of assets) assert.equal((await client.request(asset)).status, 200, asset);
  if (base.pathname === "/") return;
  const { headers } = await client.request(base.pathname.slice(0, -1));
  assert.equal(new URL(headers.location, base).href, base.href);
}

async function checkGatewayDown(client, { gateway }) {
  await gateway.kill9();
  const accept = { accept: "text/event-stream" };
  const [subscribed, published] = await Promise.all([client.request(`${events}?access_token=hidden`, accept), client.request(events, accept, "1")]);
  assert.deepEqual([subscribed.status, subscribed.headers["content-type"], subscribed.text], [200, "text/event-stream", "retry: 3000\n\n"]);
  assert.ok(published.status >= 502, `a publish got ${published.status}`);
}

const configurations = Object.keys(runPastedBlock).flatMap((program) => Object.keys(layouts).map((layout) => [program, layout]));

test("the configurations of the manual", { concurrency: true }, async (suite) => {
  const check = ([program, layout]) =>
    suite.test(`${program}, ${layout}`, async (t) => {
      const site = await startSite(t, program, layout);
      const client = openClient(site);
      try {
        for (const step of [checkLinks, checkSseAndClientAddress, checkWebSocket, checkDashboard, checkGatewayDown]) await step(client, site);
      } finally {
        client.close();
      }
      if (program === "nginx") assert.doesNotMatch(await readFile(join(site.proxy.folder, "streamld.log"), "utf8"), /hidden/);
    });
  await Promise.all(configurations.map(check));
});
