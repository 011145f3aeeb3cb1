// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The pages of web/examples/ in Chromium, as the gateway serves them and as copies on somebody's own site.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call, publish, publishBatch } from "../support/http.mjs";
import { renewEpochs } from "../support/restore.mjs";
import { until } from "../support/wait.mjs";

const pages = ["eventsource.html", "websocket.html", "client.html"];

/** The lines `1 {"n":1}` and so on, as the pages write them. */
const lines = (...numbers) => numbers.map((n) => `${n} {"n":${n}}\n`).join("");

async function assertShows(page, text) {
  const shown = () => page.locator("pre").textContent();
  await until(async () => (await shown()).length >= text.length, `the page shows\n${text}`);
  assert.equal(await shown(), text);
}

describe("example pages", () => {
  const open = sharedBrowser();

  for (const name of pages) {
    test(`${name} shows what was, what comes, and what came while the gateway was away`, async (t) => {
      const gateway = await startGateway(t);
      await publishBatch(gateway, "demo", [{ n: 1 }, { n: 2 }]);
      const page = await open(t, `${gateway.base}/examples/${name}`);
      await assertShows(page, lines(1, 2));

      await publish(gateway, "demo", { n: 3 });
      await assertShows(page, lines(1, 2, 3));

      const { port } = gateway;
      await gateway.kill9();
      await gateway.start(); // On another port, so the page does not find it yet.
      await publishBatch(gateway, "demo", [{ n: 4 }, { n: 5 }]);
      await gateway.stop();
      await gateway.start("--listen", `127.0.0.1:${port}`);
      await assertShows(page, lines(1, 2, 3, 4, 5));
    });

    test(`${name} goes on behind events that were trimmed before it read them`, async (t) => {
      const gateway = await startGateway(t);
      await publish(gateway, "demo", { n: 1 });
      const page = await open(t, `${gateway.base}/examples/${name}`);
      await assertShows(page, lines(1));

      const { port } = gateway;
      await gateway.stop();
      await gateway.start();
      await publishBatch(gateway, "demo", [{ n: 2 }, { n: 3 }, { n: 4 }]);
      assert.equal((await call(gateway, "DELETE", "/streams/demo/events?through=3")).status, 200);
      await gateway.stop();
      await gateway.start("--listen", `127.0.0.1:${port}`);

      await assertShows(page, lines(1, 4));
      assert.equal(await page.locator("output").textContent(), "Gap (trimmed): continuing with event 4");
    });

    test(`${name} reports a restore that happened while it was disconnected`, async (t) => {
      const gateway = await startGateway(t);
      await publish(gateway, "demo", { n: 1 });
      const page = await open(t, `${gateway.base}/examples/${name}`);
      await assertShows(page, lines(1));

      const { port } = gateway;
      await gateway.stop();
      await renewEpochs(gateway);
      await gateway.start("--listen", `127.0.0.1:${port}`);

      await assertShows(page, lines(1, 1));
      assert.equal(await page.locator("output").textContent(), "Gap (epoch): continuing with event 1");
    });

    test(`${name} works as a copy on a site that --allow-origin names`, async (t) => {
      const site = createServer().listen(0, "127.0.0.1");
      t.after(() => site.close());
      await once(site, "listening");
      const origin = `http://127.0.0.1:${site.address().port}`;
      const gateway = await startGateway(t, { args: ["--allow-origin", origin] });
      const original = await readFile(new URL(`../../web/examples/${name}`, import.meta.url), "utf8");
      const copy = original
        .replace("`/streams/", `\`${gateway.base}/streams/`)
        .replace(/\$\{location\.origin\.replace\("http", "ws"\)\}/, gateway.ws)
        .replace('"/streamld/client.js"', `"${gateway.base}/streamld/client.js"`)
        .replace("createClient()", `createClient({ url: "${gateway.base}" })`);
      assert.ok(copy.includes(gateway.base) || copy.includes(gateway.ws));
      site.on("request", (request, response) => {
        response.setHeader("Content-Type", "text/html");
        response.end(request.url === "/" ? copy : "");
      });
      await publish(gateway, "demo", { n: 1 });

      await assertShows(await open(t, origin), lines(1));
    });
  }

  test("websocket.html learns the epoch of a stream that is created later, and shows each event once", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, `${gateway.base}/examples/websocket.html`);
    await until(() => page.evaluate("start.after === 0"), "the subscription");

    await publishBatch(gateway, "demo", [{ n: 1 }, { n: 2 }]);
    await until(() => page.evaluate("start.epoch"), "the epoch");
    await publish(gateway, "demo", { n: 3 });

    await assertShows(page, lines(1, 2, 3));
  });

  test("client.html publishes, and every tab shows it", async (t) => {
    const gateway = await startGateway(t);
    const url = `${gateway.base}/examples/client.html`;
    const tabs = [await open(t, url), await open(t, url)];

    await tabs[0].locator("input").fill("hello");
    await tabs[0].locator("input").press("Enter");

    for (const tab of tabs) await assertShows(tab, '1 {"text":"hello"}\n');
  });
});
