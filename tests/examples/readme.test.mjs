// engine: sqlite
// The first steps of the project's README.md, as they are printed there.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../browser/support/browser.mjs";
import { startGateway } from "../integration/support/gateway.mjs";
import { publish, readAll } from "../integration/support/http.mjs";
import { run } from "../integration/support/process.mjs";
import { until } from "../integration/support/wait.mjs";
import { follow } from "./support/follow.mjs";

const readme = await readFile(new URL("../../README.md", import.meta.url), "utf8");
const [start] = /^## Start$.*?^## /ms.exec(readme);

/** The one indented line that begins so, for this gateway. */
function printed(beginning, gateway) {
  const lines = start.split("\n").filter((line) => line.startsWith(`    ${beginning}`));
  assert.equal(lines.length, 1, `one line begins with ${beginning}`);
  return lines[0].trim().replace("http://127.0.0.1:8080", gateway.base).replace("data/streamld.db", gateway.path);
}

describe("the README's first steps", () => {
  const open = sharedBrowser();

  test("publish with curl and with sqlite3, and watch with curl", async (t) => {
    const gateway = await startGateway(t);
    for (const beginning of ["curl --json", "sqlite3"]) {
      const { code, stderr } = await run("bash", ["-c", printed(beginning, gateway)]);
      assert.equal(code, 0, stderr);
    }
    const events = await readAll(gateway, "demo");
    assert.deepEqual(
      events.map(({ payload }) => payload),
      [{ hello: "world" }, { from: "sql" }],
    );

    const reader = follow(t, printed("curl -N", gateway));
    await until(() => reader.output().includes('"from":"sql"'), "the second event");
    assert.match(reader.output(), /"hello":"world"/);
  });

  test("the script logs what is published", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "demo", { hello: "world" });
    const page = await open(t, `${gateway.base}/examples/client.html`);
    const logged = [];
    page.on("console", (message) => message.type() === "log" && logged.push(message.text()));

    await page.addScriptTag({ content: printed("  new EventSource", gateway) });

    await until(() => logged.length > 0, "a line in the console");
    assert.match(logged[0], /hello.*world/);
  });
});
