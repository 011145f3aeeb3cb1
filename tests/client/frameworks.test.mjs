// engines: sqlite
// builds: release
// tools: chromium
//
// The usual ways to read a stream in a page, none of which may miss or repeat an event when connections are cut.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";

const ways = ["event-source", "fetch-event-source", "parser", "htmx", "react"];

describe("a page of five ways to read", () => {
  const open = sharedBrowser();

  it("shows every event once in each of them, after three cuts", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 20);
    const proxy = await CutProxy.open(t, gateway);
    const page = await open(t, `${proxy.base}/healthz`);
    await page.setContent("<body></body>");
    await page.addScriptTag({ content: await bundle("frameworks.jsx") });
    const shown = async () => Object.fromEntries(await Promise.all(ways.map(async (way) => [way, await numbersIn(page, way)])));
    const show = (last) => until(async () => Object.values(await shown()).every((all) => all.at(-1) === last), `event ${last} everywhere`, 60);
    await show(20);

    let last = 20;
    for (let cut = 0; cut < 3; cut += 1) {
      await publish(gateway, "s", { n: ++last });
      proxy.cut();
      await publish(gateway, "s", { n: ++last });
      await show(last);
    }

    const every = Array.from({ length: last }, (_, i) => i + 1);
    assert.deepEqual(await shown(), Object.fromEntries(ways.map((way) => [way, every])));
  });
});

async function numbersIn(page, id) {
  const text = await page.locator(`#${id}`).textContent();
  return [...text.matchAll(/\d+/g)].map(([digits]) => Number(digits));
}
