// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// Chromium with a gateway that terminates TLS itself, and therefore serves HTTP/2.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { sharedBrowser } from "../support/browser.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { checkTwentyTabs, checkWebSocket, sendFrom } from "../support/tabs.mjs";
import { startTlsGateway } from "../support/tls_gateway.mjs";

describe("direct TLS", () => {
  const openPage = sharedBrowser();
  const openSite = async (t) => openPage(t, `${(await startTlsGateway(t)).base}/healthz`, { ignoreHTTPSErrors: true });

  test("twenty tabs each receive events", async (t) => checkTwentyTabs(await openSite(t)));

  test("WebSocket works beside HTTP/2", async (t) => checkWebSocket(await openSite(t)));

  // Only the last ID tells the browser the old epoch, and a browser may discard the data that precedes a reset.
  test("an EventSource never continues in a stream that was deleted and created again", async (t) => {
    const network = await CutProxy.open(t, await startTlsGateway(t));
    const page = await openPage(t, `https://127.0.0.1:${network.port}/healthz`, { ignoreHTTPSErrors: true });
    const publish = async (payload) => assert.equal(await sendFrom(page, "POST", "/streams/s/events", JSON.stringify(payload)), 201);
    const forms = ["", "&position=id", "&position=none", "&format=payload"];
    await publish("old");
    await page.evaluate((all) => {
      globalThis.readers = all.map((form) => {
        const reader = { form, source: new EventSource(`/streams/s/events?after=0${form}`), received: [] };
        reader.source.onmessage = ({ data }) => reader.received.push(JSON.parse(data).event?.payload ?? JSON.parse(data));
        return reader;
      });
    }, forms);
    await page.waitForFunction(() => globalThis.readers.every(({ received }) => received.length === 1));

    // The network stalls for a second, so everything that the gateway sends in that time arrives at once.
    network.hold();
    const [status] = await Promise.all([sendFrom(page, "DELETE", "/streams/s"), pause(1000).then(() => network.release())]);
    assert.equal(status, 204);
    for (const payload of ["new 1", "new 2"]) await publish(payload);

    await page.waitForFunction(() =>
      globalThis.readers.every(({ source, received }) => source.readyState === EventSource.CLOSED || received.length > 1),
    );
    const outcomes = await page.evaluate(() => globalThis.readers.map(({ form, received }) => `${form}: ${received}`));
    assert.deepEqual(
      outcomes,
      forms.map((form) => `${form}: old`),
    );
  });
});
