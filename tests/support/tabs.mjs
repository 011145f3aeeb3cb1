// Checks of a site with TLS and HTTP/2. Each takes a page of that site.

import assert from "node:assert/strict";
import { within } from "./wait.mjs";

/** Sends a request from the page, and returns its status. */
export const sendFrom = (page, method, url, body) =>
  page.evaluate(async ({ url, ...options }) => (await fetch(url, options)).status, {
    url,
    method,
    body,
    headers: { "content-type": "application/json" },
  });

/** Over HTTP/1.1, six tabs would get an event stream, and the others would wait indefinitely. */
export async function checkTwentyTabs(first) {
  const pages = [first];
  while (pages.length < 20) {
    const page = await first.context().newPage();
    await page.goto(first.url());
    pages.push(page);
  }
  const inEveryTab = (what, action) => within(Promise.all(pages.map((page) => page.evaluate(action))), `${what} in every tab`);
  await inEveryTab("an event stream", async () => {
    const source = new EventSource("/streams/news/events");
    globalThis.received = new Promise((resolve) => (source.onmessage = (event) => resolve(JSON.parse(event.data).event.payload)));
    await new Promise((resolve) => (source.onopen = resolve));
  });
  assert.equal(await sendFrom(first, "POST", "/streams/news/events", "7"), 201);
  assert.deepEqual(await inEveryTab("the event", () => globalThis.received), Array(20).fill(7));
  assert.deepEqual(await inEveryTab("the protocol", () => performance.getEntriesByType("navigation")[0].nextHopProtocol), Array(20).fill("h2"));
}

export async function checkWebSocket(page) {
  const received = page.evaluate(() => {
    const socket = new WebSocket(`wss://${location.host}/replication?stream=chat&after=0`);
    return new Promise((resolve, reject) => {
      socket.onmessage = (event) => resolve(JSON.parse(event.data).event.payload);
      socket.onerror = () => reject(new Error("the WebSocket was refused"));
    });
  });
  assert.deepEqual(await within(Promise.all([sendFrom(page, "POST", "/streams/chat/events", "7"), received]), "the event"), [201, 7]);
}
