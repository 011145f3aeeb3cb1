// engines: sqlite
// builds: release
// tools: proxies traefik
// load: long
//
// The configurations of docs/operations/proxies.md, with the real proxies and the gateway settings that the page gives.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import WebSocket from "ws";
import { clientAddress, events, h2cPrograms, layouts, needsProxy, openClient, startSite } from "../support/manual_site.mjs";
import { runPastedBlock } from "../support/proxies.mjs";
import { until, within } from "../support/wait.mjs";

const forgedHeaders = { forwarded: "for=127.0.0.9", "x-forwarded-for": "127.0.0.9", "x-forwarded-prefix": "/forged" };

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

async function checkDashboard(client, { base, program }) {
  const { text } = await client.request("", { accept: "text/html" });
  const assets = [...text.matchAll(/(?:src|href)="([^"]*\.(?:js|css)[^"]*)"/g)].map(([, url]) => url);
  assert.ok(assets.length > 0, text);
  for (const asset of assets) assert.equal((await client.request(asset)).status, 200, asset);
  if (base.pathname === "/" || program === "traefik") return; // The configuration for Traefik has no redirect.
  const { status, headers } = await client.request(base.pathname.slice(0, -1));
  assert.equal(status, 307);
  assert.equal(new URL(headers.location, base).href, base.href);
}

/** The headers of the response for an outage must not appear on the gateway's own responses. */
async function checkForeignOrigin(client) {
  const { status, headers } = await client.request(events, { accept: "text/event-stream", origin: "https://other.example" });
  assert.deepEqual([status, headers["content-type"], headers["access-control-allow-origin"]], [403, "application/problem+json", undefined]);
}

async function checkGatewayDown(client, { gateway, program }) {
  await gateway.kill9();
  const accept = { accept: "text/event-stream" };
  const [subscribed, published] = await Promise.all([client.request(`${events}?access_token=hidden`, accept), client.request(events, accept, "1")]);
  assert.deepEqual([subscribed.status, subscribed.headers["content-type"]], [200, "text/event-stream"]);
  assert.match(subscribed.text, program === "traefik" ? /^$/ : /^retry: \d{4}\n\n$/);
  assert.ok(published.status >= 502, `a publish got ${published.status}`);
}

const inEachLayout = (programs, upstream) => programs.flatMap((program) => Object.keys(layouts).map((layout) => [program, layout, upstream]));
const configurations = [...inEachLayout(Object.keys(runPastedBlock), "HTTP/1.1"), ...inEachLayout(h2cPrograms, "h2c")];

test("the configurations of the manual", { concurrency: true }, async (suite) => {
  const check = ([program, layout, upstream]) =>
    suite.test(`${program}, ${layout}, ${upstream}`, { skip: needsProxy(program) }, async (t) => {
      const site = { program, ...(await startSite(t, program, layout, upstream)) };
      const client = openClient(site);
      try {
        for (const step of [checkLinks, checkSseAndClientAddress, checkWebSocket, checkDashboard, checkForeignOrigin, checkGatewayDown])
          await step(client, site);
      } finally {
        client.close();
      }
      if (["nginx", "apache"].includes(program)) assert.doesNotMatch(await readFile(join(site.proxy.folder, "streamld.log"), "utf8"), /hidden/);
    });
  await Promise.all(configurations.map(check));
});

test("Apache serves more subscribers than Debian's default of 150 threads, over both HTTP versions", async (t) => {
  const site = await startSite(t, "apache", "host", "HTTP/1.1");
  const headers = { accept: "text/event-stream" };
  const clients = Array.from({ length: 32 }, () => openClient(site)); // Apache starts only six requests for each.
  const streams = [];
  try {
    for (let index = 0; index < 160; index += 1) {
      const request = get(new URL(events, site.base), { headers, ca: site.ca, family: 4 });
      const [response] = await within(once(request, "response"), `subscription ${index}`);
      streams.push(response, (await clients[index % clients.length].open(events, headers)).stream);
    }
    const texts = streams.map(() => "");
    for (const [index, stream] of streams.entries()) stream.on("data", (bytes) => (texts[index] += bytes));
    await clients[0].publish("to all");
    await until(() => texts.every((text) => text.includes("to all")), "the event at every subscriber");
  } finally {
    for (const stream of streams) stream.destroy();
    for (const client of clients) client.close();
    await site.gateway.stop();
  }
});
