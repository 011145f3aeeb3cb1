// engines: postgres
// builds: release
// tools: chromium
//
// "Make any table live" in README.md: sqlite3 and psql change a captured table, and React follows in Chromium.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { program, startGateway } from "../support/gateway.mjs";
import { run } from "../support/process.mjs";
import { until } from "../support/wait.mjs";

const readme = await readFile(new URL("../../README.md", import.meta.url), "utf8");
const [, commands, rowsPath, component] = /^## Make any table live$.*?^```sh\n(.*?)\n```$.*?8080(\/#.*?)>.*?^```jsx.*?\n(.*?)^```$/ms.exec(readme);
const [sqliteFunction, ...steps] = commands.split("\n");

function bundlePage(gateway) {
  const contents = `${component.replace("http://127.0.0.1:8080", gateway.base)}
    import { createRoot } from "react-dom/client";
    createRoot(document.body.appendChild(document.createElement("main"))).render(<Orders />);`;
  return bundle("", { entryPoints: [], stdin: { contents, loader: "jsx", resolveDir: gateway.dir } });
}

describe("the README's captured table", () => {
  const open = sharedBrowser();

  for (const [engine, sqlFunction] of Object.entries({ sqlite: sqliteFunction, postgres: 'sql() { psql -X data/streamld.db -c "$1"; }' })) {
    test(`a tenant's React list follows SQL on ${engine}`, async (t) => {
      const gateway = await startGateway(t, { engine });
      const page = await open(t, `${gateway.base}/healthz`);
      await page.addScriptTag({ content: await bundlePage(gateway) });
      const shows = (items) =>
        until(async () => `${(await page.locator("li").allTextContents()).sort()}` === `${items.sort()}`, `the items ${items}`);
      const shell = async (command) => {
        const script = `${sqlFunction}\n${command.replace("build/release/streamld", '"$0"')}`.replaceAll(
          "data/streamld.db",
          `'${gateway.path ?? gateway.store}'`,
        );
        const { code, stderr } = await run("bash", ["-c", script, program]);
        assert.equal(code, 0, `${command}\n${stderr}`);
      };

      for (const step of steps) {
        await shell(step);
        await shows(/# orders.north has (.*)\.$/.exec(step)?.[1].split(" and ") ?? []);
      }
      await shell(`sql "UPDATE orders SET tenant_id = 'south' WHERE id = 1"`);
      await shows(["milk"]);
      const dashboard = await open(t, gateway.base + rowsPath);
      await dashboard.getByText("milk").waitFor();
    });
  }
});
