// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium proxies traefik
// load: light
//
// A plain EventSource receives every event once through a restart and an outage of the gateway. The test covers the
// manual's nginx, HAProxy, Caddy, Apache httpd and Traefik, and the configurations in docker/.
// It uses Chromium, unless FIREFOX names a program such as firefox-esr.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { env } from "node:process";
import { after, before, describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { events, needsProxy, startShippedSite, startSite } from "../support/manual_site.mjs";
import { run } from "../support/process.mjs";
import { runPastedBlock, shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";
import { sharedFirefox } from "./support/firefox.mjs";

const sites = [
  ...Object.keys(runPastedBlock).map((program) => [program, (t, args) => startSite(t, program, "host", "HTTP/1.1", args)]),
  ...[shippedNginx, shippedHaproxy, shippedCaddy].map((start) => [start.name, (t, args) => startShippedSite(t, start, args)]),
];

/** Runs in the page. */
function subscribe(url) {
  window.readers ??= [];
  for (const withCredentials of [false, true]) {
    const reader = { origin: location.origin, withCredentials, payloads: [], errors: 0, isClosed: false };
    const source = new EventSource(`${url}?after=0`, { withCredentials });
    source.onmessage = ({ data }) => {
      reader.payloads.push(JSON.parse(data).event.payload);
      reader.errors = 0;
    };
    source.onerror = () => {
      reader.errors += 1;
      reader.isClosed = source.readyState === EventSource.CLOSED;
    };
    window.readers.push(reader);
  }
}

/** Waits until all readers meet the condition, and returns them. Fails as soon as one has stopped permanently. */
function untilAll(pages, condition, what) {
  return until(async () => {
    const readers = (await Promise.all(pages.map((page) => page.evaluate(() => window.readers)))).flat();
    for (const reader of readers) assert.ok(!reader.isClosed, `stopped before ${what}: ${JSON.stringify(reader)}`);
    return readers.every(condition) && readers;
  }, what);
}

async function assertReceived(pages, expected) {
  const readers = await untilAll(pages, ({ payloads }) => payloads.includes(expected.at(-1)), `event ${expected.at(-1)}`);
  for (const { payloads } of readers) assert.deepEqual(payloads, expected);
}

/** Only a subscription that does not come from fetch() may get an event stream, and no cache may keep that response. */
async function checkOutageResponses(url) {
  const request = async (accept, ...options) => (await run("curl", ["-sik", "-H", `Accept: ${accept}`, ...options, url])).stdout;
  const both = "text/event-stream, application/json";
  // The POST has no body, because a proxy may reset an upload that it does not read, and curl then prints nothing.
  const [subscription, ...others] = await Promise.all([
    request(both),
    request("application/json"),
    request(both, "-X", "POST"),
    request(both, "-H", "Sec-Fetch-Mode: cors"),
  ]);
  assert.match(subscription, /^HTTP\/2 200.*cache-control: no-store/s);
  for (const response of others) {
    assert.match(response, /^HTTP\/2 50[234]/);
    // fetch-event-source ignores the status, and checks only the content type.
    assert.doesNotMatch(response, /^content-type: text\/event-stream/m);
  }
}

describe("EventSource resumes on the same and on another origin", { concurrency: 4 }, () => {
  const open = env.FIREFOX ? sharedFirefox(env.FIREFOX) : sharedBrowser();
  const application = createServer((_, response) => response.end("application"));
  before(() => once(application.listen(0, "127.0.0.1"), "listening"));
  after(() => application.close());

  for (const [name, start] of sites) {
    test(name, { skip: needsProxy(name) }, async (t) => {
      const otherOrigin = `http://localhost:${application.address().port}`;
      const { gateway, base } = await start(t, ["--allow-origin", otherOrigin]);
      const url = new URL(events, base).href;
      const pages = await Promise.all([`${base}healthz`, otherOrigin].map((address) => open(t, address, { ignoreHTTPSErrors: true })));
      for (const page of pages) await page.evaluate(subscribe, url);
      await publish(gateway, "chat/7", 1);
      await assertReceived(pages, [1]);

      await gateway.stop();
      await gateway.start();
      await publish(gateway, "chat/7", 2);
      await assertReceived(pages, [1, 2]);

      // Further readers start during the outage, and a gateway that the proxy does not know stores an event.
      await gateway.kill9();
      for (const page of pages) await page.evaluate(subscribe, url);
      const writer = await startGateway(t, { store: gateway.store });
      await publish(writer, "chat/7", 3);
      await writer.stop();
      await untilAll(pages, ({ errors, payloads }) => errors >= (payloads.length > 0 ? 2 : 1), "a failed attempt to connect");
      await checkOutageResponses(url);
      await gateway.start();
      await publish(gateway, "chat/7", 4);
      await assertReceived(pages, [1, 2, 3, 4]);
      await gateway.stop(); // Some proxies wait for their subscribers before they exit.
    });
  }
});
