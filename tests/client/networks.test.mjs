// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The client in Chromium, on networks that block some transports. It needs real time, because only a timeout reveals a
// proxy that silently holds data.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { startCompanyProxy } from "../support/company_proxy.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { publish, readAll } from "../support/http.mjs";
import { until, within, workloadSeconds } from "../support/wait.mjs";

const transports = ["websocket", "sse", "polling"];
const networks = [
  { name: "is open", best: "websocket" },
  { name: "refuses WebSockets", websocket: "refuse", best: "sse", isCrossOrigin: true },
  { name: "swallows WebSocket frames", websocket: "swallow", best: "sse" },
  { name: "closes WebSockets after the handshake", websocket: "close", best: "sse" },
  { name: "buffers responses and swallows frames", websocket: "swallow", buffers: true, best: "polling" },
  { name: "buffers responses and refuses WebSockets", websocket: "refuse", buffers: true, best: "polling", isCrossOrigin: true },
];
const firstEventMsMax = 15_000;

/** Runs in the page. `waitedMs` is the longest chain of expired timers, so it excludes the time that a busy machine adds. */
function countTimers() {
  const { setTimeout } = window;
  window.waitedMs = 0;
  window.setTimeout = (act, delayMs = 0) => {
    const dueMs = window.waitedMs + delayMs;
    return setTimeout(() => {
      window.waitedMs = Math.max(window.waitedMs, dueMs);
      act();
    }, delayMs);
  };
}

/** Runs in the page, and resolves at the first event. */
async function startApplication({ url, token }) {
  const { createClient } = await import("/streamld/client.js");
  const { createStreamCollection } = await import("/streamld/collection.js");
  const startedAt = performance.now();
  const client = createClient({ url, token, retry: { maximum: 2000 } });
  const seen = { stream: [], pattern: [], table: {}, gaps: [], opened: [] };
  Object.assign(window, { client, seen });
  client.onStatus(({ state, transport, polling }) => {
    seen.transport = state === "open" && (polling ? "polling" : transport);
    if (seen.transport) seen.opened.push(seen.transport);
  });
  return new Promise((resolve) => {
    const recordIn = (payloads) => ({
      onGap: (gap) => seen.gaps.push(gap),
      onEvent({ payload }) {
        payloads.push(payload);
        resolve({ waitedMs: window.waitedMs, realMs: Math.round(performance.now() - startedAt) });
      },
    });
    client.subscribe("orders", { after: 0, ...recordIn(seen.stream) });
    client.subscribeMatching("rooms.*", { after: 0, ...recordIn(seen.pattern) });
    createStreamCollection("stock", { client }).subscribe(({ rows }) => (seen.table = Object.fromEntries(rows)));
  });
}

/** A stalled gateway causes further timeouts, so a late start is repeated. A client that is too slow is late every time. */
async function startInTime(t, page, url) {
  for (let attempt = 0; attempt < 4; attempt += 1) {
    await page.evaluate(countTimers);
    const { waitedMs, realMs } = await within(page.evaluate(startApplication, { url, token: tokenOf("user") }), "the first event");
    t.diagnostic(`the first event took ${realMs} ms, of which timers took ${Math.round(waitedMs)} ms`);
    if (waitedMs < firstEventMsMax) return;
    await page.reload();
  }
  assert.fail(`the client waits ${firstEventMsMax} ms or more for its first event`);
}

async function publishRound(gateway, round) {
  await publish(gateway, "orders", round);
  await publish(gateway, `rooms.${round % 2}`, round);
  await publish(gateway, "stock", round, { query: `?key=item${round}` });
  await publish(gateway, "stock", round, { query: "?key=newest" });
}

const seenBy = (page) => page.evaluate(() => window.seen);

async function assertReceives(page, rounds) {
  const newest = rounds.at(-1);
  await until(async () => {
    const { stream, pattern, table } = await seenBy(page);
    return stream.includes(newest) && pattern.includes(newest) && table.newest === newest;
  }, `the events of round ${newest}`);
  const { stream, pattern, table, gaps } = await seenBy(page);
  const items = Object.fromEntries(rounds.map((round) => [`item${round}`, round]));
  assert.deepEqual({ stream, pattern, table, gaps }, { stream: rounds, pattern: rounds, table: { ...items, newest }, gaps: [] });
}

const startPublish = (page, payload) =>
  page.evaluate((text) => void Object.assign(window, { published: window.client.publish("notes", text) }), payload);
const finishPublish = (page) => within(page.evaluate("window.published"), "the page's publish");

describe("the client on restricted networks", { concurrency: true }, () => {
  const open = sharedBrowser();
  const otherSite = sharedGateway();

  for (const network of networks) {
    const { name, best, isCrossOrigin } = network;
    test(`it uses ${best} across a restart if the network ${name}${isCrossOrigin ? ", from another origin" : ""}`, async (t) => {
      const user = { subscribe: ["orders", "rooms.*", "stock"], publish: ["notes"] };
      const gateway = await startClosedGateway(t, { user }, ["--allow-origin", otherSite.base]);
      const url = await startCompanyProxy(t, gateway, network);
      await publishRound(gateway, 1);
      const page = await open(t, `${isCrossOrigin ? otherSite.base : url}/healthz`);

      await startInTime(t, page, url);
      await startPublish(page, "before");
      await finishPublish(page);
      await publishRound(gateway, 2);
      await assertReceives(page, [1, 2]);

      await gateway.stop();
      await startPublish(page, "during");
      const hidden = await startGateway(t, { store: gateway.store });
      await publishRound(hidden, 3);
      await hidden.stop();
      await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
      await finishPublish(page);
      await assertReceives(page, [1, 2, 3]);

      // If a stall spoils the client's test of a better transport, the next test can be minutes later.
      await until(async () => (await seenBy(page)).transport === best, `the transport ${best}`, workloadSeconds);
      await publishRound(gateway, 4);
      await assertReceives(page, [1, 2, 3, 4]);
      const notes = (await readAll(gateway, "notes")).map(({ payload }) => payload);
      assert.deepEqual(notes, ["before", "during"]);
      const { opened } = await seenBy(page);
      for (const blocked of transports.slice(0, transports.indexOf(best))) assert.ok(!opened.includes(blocked), `reported as open: ${opened}`);
    });
  }
});
