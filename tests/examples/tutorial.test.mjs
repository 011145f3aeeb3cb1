// engines: sqlite
// builds: release
// tools: chromium
// load: light
//
// docs/tutorial.md, with its web page open in Chromium. The browser's reconnection delays take real time.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

describe("the tutorial", () => {
  const open = sharedBrowser();

  /** Runs the steps up to 4, and opens the page. `sources()` returns the readyState of each EventSource that it has created. */
  async function openPage(t) {
    const manual = await openManualPage(t, "docs/tutorial.md");
    await manual.run({ until: "5. Watch an event arrive" });
    await manual.listening(8000);
    const site = manual.url(8000, "localhost");
    const page = await open(t, "about:blank");
    await page.addInitScript(() => {
      window.sources = [];
      window.EventSource = class extends EventSource {
        constructor(url) {
          super(url);
          window.sources.push(this);
        }
      };
    });
    await page.goto(site);
    const lines = () => page.locator("#status, li").allTextContents();
    const shows = (...expected) => until(async () => String(await lines()) === String(expected), `the page shows ${expected}`);
    await shows("Connected", "1: tea", "2: coffee");
    return {
      manual,
      page,
      lines,
      shows,
      sources: () => page.evaluate(() => window.sources.map((source) => source.readyState)),
      startGateway: () => manual.start("gateway", `streamld serve --allow-origin ${site}`),
      /** Runs commands against a gateway on another port, which the page does not find. */
      async whileOffline(commands) {
        await manual.stop("gateway", "SIGINT");
        await manual.start("hidden", `streamld serve --listen ${new URL(manual.url(8081)).host}`);
        await manual.shell(`(STREAMLD_URL=${manual.url(8081)}; ${commands})`);
        await manual.stop("hidden", "SIGINT");
      },
    };
  }

  test("the page shows live events, and resumes after a restart without starting over", async (t) => {
    const { manual, shows, sources } = await openPage(t);
    await manual.run({ until: "6. Publish while the gateway is down" });
    await shows("Connected", "1: tea", "2: coffee", "3: milk");

    await manual.stop("gateway", "SIGINT");
    await shows("Reconnecting", "1: tea", "2: coffee", "3: milk");
    await manual.run({ until: "7. See a gap" });
    await shows("Connected", "1: tea", "2: coffee", "3: milk", "4: sugar");

    await manual.run();
    await manual.shell(`streamld publish orders '{"item":"rice"}'`);
    await shows("Connected", "1: tea", "2: coffee", "3: milk", "4: sugar", "5: rice");
    assert.equal((await sources()).length, 1);
  });

  test("the page starts over after a restore", async (t) => {
    const { manual, shows, whileOffline, startGateway } = await openPage(t);
    await manual.shell(`streamld backup streamld.db backup.db && streamld publish orders '{"item":"lost"}'`);
    await shows("Connected", "1: tea", "2: coffee", "3: lost");
    await manual.stop("gateway", "SIGINT");
    await manual.shell("rm streamld.db* && streamld restore streamld.db backup.db");
    await whileOffline(`streamld publish orders '{"item":"milk"}' '{"item":"rice"}'`);
    await startGateway();
    await shows("Connected", "1: tea", "2: coffee", "3: milk", "4: rice");
  });

  test("the page starts over after a trim of events that it has not received", async (t) => {
    const { shows, whileOffline, startGateway } = await openPage(t);
    await whileOffline(
      `streamld publish orders '{"item":"milk"}' '{"item":"rice"}'; curl -f -X DELETE "$STREAMLD_URL/streams/orders/events?through=3"`,
    );
    await startGateway();
    await shows("Connected", "4: rice");
  });

  test("the page starts over after a gap during a response", async (t) => {
    const { manual, shows } = await openPage(t);
    await manual.shell("streamld delete orders --yes");
    await shows("Connected");
    await manual.shell(`streamld publish orders '{"item":"rice"}'`);
    await shows("Connected", "3: rice");
  });

  test("the page keeps its list while a proxy responds with 502, and then recovers", async (t) => {
    const { manual, lines, shows, sources, startGateway } = await openPage(t);
    await manual.stop("gateway", "SIGINT");
    const proxy = createServer((_, response) => response.writeHead(502, { connection: "close", "access-control-allow-origin": "*" }).end());
    t.after(() => proxy.close());
    await once(proxy.listen(new URL(manual.url()).port, "127.0.0.1"), "listening");
    await until(async () => (await sources()).length >= 3, "two further subscriptions");
    assert.deepEqual(await lines(), ["Reconnecting", "1: tea", "2: coffee"]);

    await once(proxy.close(), "close");
    await startGateway();
    await manual.shell(`streamld publish orders '{"item":"milk"}'`);
    await shows("Connected", "1: tea", "2: coffee", "3: milk");
  });

  test("the page does not load a closed stream again", async (t) => {
    const { manual, page, lines, sources } = await openPage(t);
    await manual.shell(`streamld publish orders --close '{"item":"milk"}'`);
    // Without the handler of `end`, the source would close only after an error event, which changes the status.
    for (const load of ["live", "stored"]) {
      await until(async () => (await sources())[0] === 2, `the end of the ${load} events`);
      assert.deepEqual(await lines(), ["Connected", "1: tea", "2: coffee", "3: milk"]);
      await page.reload();
    }
  });
});
