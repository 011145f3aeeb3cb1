// engines: sqlite
// builds: release
// tools: chromium
//
// Runs docs/guides/live-tables.md, and uses its script and web/examples/table.html in Chromium.
// live_pages.test.mjs covers the presence example.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const showsRows = (page, prices) => shows(page, "td", ...Object.entries(prices).flatMap((row) => [...row, "Remove"]));

async function save(page, product, price) {
  await page.getByLabel("Product").fill(product);
  await page.getByLabel("Price").fill(price);
  await page.getByRole("button", { name: "Save" }).click();
}

describe("the guide to live tables", () => {
  const open = sharedBrowser();

  it("keeps two tabs up to date through changes, a rollback, a trim and a gap", async (t) => {
    const guide = await openManualPage(t, "docs/guides/live-tables.md");
    await guide.run({ until: "Add or change a row" });
    const url = `${guide.url()}/examples/table.html`;
    const tabs = [await open(t, url), await open(t, url)];
    const [first, second] = tabs;
    const bothShow = (prices) => Promise.all(tabs.map((tab) => showsRows(tab, prices)));
    await bothShow({ milk: 1, tea: 3 });

    await first.evaluate(() => (console.log = (state, rows) => (window.logged = `${state} ${[...rows.keys()].sort()}`)));
    await first.addScriptTag({ type: "module", content: await readFile(`${guide.dir}/prices.js`, "utf8") });
    const logs = (pattern) => until(async () => pattern.test(await first.evaluate(() => window.logged)), `the script logs ${pattern}`);
    await logs(/^live milk,tea$/);

    await guide.run({ until: "Delete a row" });
    await bothShow({ coffee: 5, milk: 1, tea: 3 });
    await guide.run({ until: "Limit the size of the stream" });
    await bothShow({ milk: 1, tea: 3 });
    await save(first, "coffee", "5");
    await bothShow({ coffee: 5, milk: 1, tea: 3 });
    await first.getByRole("row", { name: "coffee" }).getByRole("button").click();
    await bothShow({ milk: 1, tea: 3 });
    assert.match(await guide.shell("streamld read prices --latest"), /^2 .*key=milk .*\n3 .*key=tea .*\n7 .*key=coffee +tombstone\n$/);
    await guide.shell(`echo '{"properties":{"price":{"minimum":0}}}' | streamld schema prices -`);
    await save(first, "tea", "-1");
    await first.locator("output:not(:empty)").waitFor();
    await bothShow({ milk: 1, tea: 3 });

    await guide.stop("gateway");
    await save(first, "tea", "4");
    await shows(first, "td", "milk", 1, "Remove", "tea", 4, "saving");
    await logs(/^(?!live )/);
    await guide.start("gateway", "streamld serve");
    await bothShow({ milk: 1, tea: 4 });

    await guide.run();
    // As the guide warns, a trim without --keep-latest removes a row and reports no gap.
    await guide.shell("streamld trim prices 3 --yes");
    await second.reload();
    await showsRows(second, { tea: 4 });
    await showsRows(first, { milk: 1, tea: 4 });

    await guide.shell("streamld delete prices --yes");
    await bothShow({});
    await save(second, "rice", "2");
    await bothShow({ rice: 2 });
  });
});
