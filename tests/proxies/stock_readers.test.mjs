// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium proxies
// load: light
//
// Chromium's EventSource and fetch-event-source read a plain URL behind each proxy of docker/, over HTTP/1.1 and HTTP/2.
// They receive each event once while the gateways restart. The test waits for the readers' real retry intervals.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, at, publish } from "../support/http.mjs";
import { freePort } from "../support/port.mjs";
import { run } from "../support/process.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";
import { hidesAborts } from "./support/aborts.mjs";

const proxies = { nginx: shippedNginx, haproxy: shippedHaproxy, caddy: shippedCaddy };
const script = await bundle("stock_readers.js");

/** Publishes 1, 2, 3 and so on, until stop() is called. The proxy does not know this gateway, so it never restarts. */
function publishThroughout(t, writer) {
  let isOver = false;
  const publisher = { head: 0 };
  const work = (async () => {
    while (!isOver) {
      publisher.head = await publish(writer, "orders", publisher.head + 1);
      await pause(50); // This only limits the load.
    }
  })();
  work.catch(() => {}); // stop() reports it.
  publisher.stop = () => {
    isOver = true;
    return work;
  };
  t.after(() => {
    isOver = true;
  });
  return publisher;
}

/** Opens a page for each HTTP version. Returns a function that waits until all readers that can continue meet a condition. */
async function startReaders(t, open, program, proxy) {
  const origins = { "http/1.1": proxy.base, h2: `https://localhost:${proxy.tlsPort}` };
  await until(async () => (await run("curl", ["-fsk", `${origins.h2}/healthz`])).code === 0, "the proxy is ready");
  const pages = [];
  for (const [protocol, origin] of Object.entries(origins)) {
    const page = await open(t, `${origin}/healthz`, { ignoreHTTPSErrors: true });
    assert.equal(await page.evaluate(() => performance.getEntriesByType("navigation")[0].nextHopProtocol), protocol);
    await page.evaluate(`${script}; subscribe("${at("orders", "/events")}")`);
    pages.push({ page, protocol, isAbortHidden: hidesAborts(program, protocol === "h2") });
  }
  const look = async ({ page, protocol, isAbortHidden }) =>
    Object.entries(await page.evaluate(() => window.readers)).map(([name, reader]) => ({
      ...reader,
      name: `${name} over ${protocol}`,
      // The manual states this limit: without `onclose`, the library takes a hidden abort as the end of the stream.
      mustStop: isAbortHidden && name === "fetch-event-source",
    }));
  return (condition, what) =>
    until(async () => {
      const readers = (await Promise.all(pages.map(look))).flat();
      for (const { name, hasStopped, mustStop } of readers) assert.ok(mustStop || !hasStopped, `${name} stopped before ${what}`);
      return readers.every((reader) => reader.hasStopped || condition(reader)) && readers;
    }, what);
}

const scenarios = {
  async "a rolling restart"({ gateways, catchUp }) {
    for (const gateway of gateways) {
      await gateway.stop();
      await catchUp("with one gateway");
      await gateway.start();
    }
  },

  async "a restart during which no gateway is available"({ gateways, untilAll }) {
    await Promise.all(gateways.map((gateway) => gateway.stop()));
    await untilAll(({ errors }) => errors >= 2, "a failed attempt to reconnect");
    for (const gateway of gateways) await gateway.start();
  },
};

describe("stock readers receive each event once", { concurrency: 6 }, () => {
  const open = sharedBrowser();

  for (const [program, start] of Object.entries(proxies)) {
    for (const [name, restart] of Object.entries(scenarios)) {
      test(`behind ${program}, across ${name}`, async (t) => {
        const writer = await startGateway(t);
        const startOne = async () => startGateway(t, { store: writer.store, args: ["--listen", `127.0.0.1:${await freePort()}`] });
        const gateways = [await startOne(), await startOne()];
        const untilAll = await startReaders(t, open, program, await start(t, gateways));
        await untilAll(({ hasStarted }) => hasStarted, "the first position");
        const publisher = publishThroughout(t, writer);
        const catchUp = (when) => {
          const goal = publisher.head + 5;
          return untilAll(({ payloads }) => payloads.at(-1) >= goal, `new events ${when}`);
        };

        await catchUp("before the restart");
        await restart({ gateways, catchUp, untilAll });
        await catchUp("after the restart");
        await publisher.stop();

        const readers = await untilAll(({ payloads }) => payloads.at(-1) === publisher.head, "the last event");
        for (const { name: whose, payloads, errors, hasStopped, mustStop } of readers) {
          assert.equal(hasStopped, mustStop, whose);
          assert.ok(mustStop || errors > 0, `${whose} was never disconnected`);
          assertDense(payloads, 1, mustStop ? payloads.length : publisher.head, whose);
        }
      });
    }
  }
});
