// engines: sqlite
// builds: release
// tools: chromium proxies traefik
// load: long
//
// The examples for pages, as they are printed, in Chromium through what stands between people and their gateways: the
// proxies of docker/, and the servers that pages are developed on. Each must show the first event while its stream is open
// and nothing more comes; what holds answers back never does. Times are printed, and not judged: the machine may be busy.

import { readFileSync } from "node:fs";
import { before, describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { labelledTraefik, plainNginx, shippedCaddy, shippedHaproxy, shippedNginx, websocketLines } from "../support/proxies.mjs";
import { needsRight } from "../support/tools.mjs";
import { compressingServer, makeSite, viteServer } from "./support/development_servers.mjs";

const printed = (path, pattern = /.*/s) => pattern.exec(readFileSync(new URL(`../../${path}`, import.meta.url), "utf8"))[0];

/** The last three are also served by the gateway. */
const pages = {
  "readme.html": printed("README.md", /^<script>$.*?<\/script>$/ms)
    .replace(/^ {2}.*socket.*\n/gim, "") // The WebSocket would hide a delay of the EventSource.
    .replace("http://127.0.0.1:8080", ""),
  "client_readme.html": printed("web/client/README.md", /^<script type="module">$.*?<\/script>$/ms),
  "eventsource.html": printed("web/examples/eventsource.html"),
  "websocket.html": printed("web/examples/websocket.html"),
  "client.html": printed("web/examples/client.html"),
};

const streams = ["demo", "orders"]; // Those that they name.

const gzip = "gzip on; gzip_types *; gzip_proxied any; gzip_min_length 0;";

const ways = {
  "nginx.conf": { start: (t, gateway) => shippedNginx(t, [gateway]) },
  "haproxy.cfg": { start: (t, gateway) => shippedHaproxy(t, [gateway]) },
  Caddyfile: { start: (t, gateway) => shippedCaddy(t, [gateway]) },
  Traefik: { start: labelledTraefik, skip: needsRight("traefik", "version") },
  "nginx that compresses all types": {
    start: (t, gateway) => plainNginx(t, gateway, { server: gzip, location: `${websocketLines} proxy_set_header Host $http_host;` }),
  },
  "compression and http-proxy-middleware": { start: compressingServer },
  "Vite's server": { start: viteServer, client: "@streamld/client" }, // It wants to have seen what a page imports.
};

/** Runs in each page before its scripts: what the page showed, and how long after it was opened that began, in milliseconds. */
function watch() {
  window.shown = "";
  const note = (text) => {
    if (!text.includes("hello")) return;
    window.shown += text;
    window.shownAfter ??= performance.now();
  };
  const { log } = console;
  console.log = (...values) => {
    note(JSON.stringify(values));
    log(...values);
  };
  new MutationObserver(() => note(document.querySelector("pre")?.textContent ?? "")).observe(document, { childList: true, subtree: true });
}

describe("the examples for pages", () => {
  const gateway = sharedGateway({ args: ["--heartbeat", "5m"] }); // What is held back stays there.
  const open = sharedBrowser();
  before(async () => {
    for (const stream of streams) await publish(gateway, stream, { hello: "world" });
  });

  async function show(page, proxy, name, isSite) {
    if (isSite || !name.includes("readme")) return page.goto(`${proxy.base}/examples/${name}`);
    await page.goto(`${proxy.base}/healthz`); // Any page of the gateway's origin will do.
    return page.setContent(pages[name]);
  }

  for (const [way, { start, client, skip }] of Object.entries(ways)) {
    test(`show the first event at once through ${way}`, { skip }, async (t) => {
      const proxy = await start(t, gateway, client && makeSite(t, pages, client));
      const page = await open(t, "about:blank");
      await page.addInitScript(watch);
      const times = [];
      for (const name of Object.keys(pages)) {
        await show(page, proxy, name, Boolean(client));
        const first = await page.waitForFunction(() => window.shownAfter);
        times.push(`${name} ${Math.round(await first.jsonValue())} ms`);

        const next = `hello again, ${way} ${name}`;
        for (const stream of streams) await publish(gateway, stream, { next });
        await page.waitForFunction((text) => window.shown.includes(text), next);
      }
      await page.goto("about:blank"); // Some proxies wait for their streams before they end.
      t.diagnostic(times.join(", "));
    });
  }
});
