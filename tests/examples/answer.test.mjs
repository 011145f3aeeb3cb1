// engines: sqlite
// builds: release
// tools: chromium
// load: light
//
// web/examples/answer.html and the model that answers it, each interrupted while the other goes on.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

const program = fileURLToPath(new URL("../../web/examples/model.mjs", import.meta.url));
const wholeAnswer = /^You asked “What is a log\?”\. (?:[\w,.]+ ){28}done\. $/;

function startModel(t, gateway) {
  const model = spawn(process.execPath, [program, gateway.base], { stdio: ["ignore", "inherit", "inherit"] });
  t.after(() => model.kill("SIGKILL"));
  return model;
}

/** Returns when the answer has begun. */
async function ask(page) {
  await page.locator("input").fill("What is a log?");
  await page.locator("input").press("Enter");
  await hasBegun(page);
}

const textOf = (page) => page.locator("p").textContent();
const hasBegun = (page) => until(async () => (await textOf(page)).startsWith("You asked"), "the first words", 60);

async function assertCompletes(page) {
  await until(async () => (await page.locator("output").textContent()) === "Complete", "the answer's end", 60);
  assert.match(await textOf(page), wholeAnswer);
}

describe("a model's answer", () => {
  const open = sharedBrowser();

  test("goes on after a reload, and is there for who comes when it is complete", async (t) => {
    const gateway = await startGateway(t);
    startModel(t, gateway);
    const page = await open(t, `${gateway.base}/examples/answer.html`);

    await ask(page);
    await page.reload();
    await hasBegun(page);
    await assertCompletes(page);

    await assertCompletes(await open(t, page.url()));
  });

  test("is reported as unavailable after its stream was deleted", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "answer-1", '"Hello"', { query: "?close=true" });
    await call(gateway, "DELETE", at("answer-1"));

    const page = await open(t, `${gateway.base}/examples/answer.html#1`);

    await until(async () => (await page.locator("output").textContent()) === "This answer is no longer available", "the notice");
  });

  test("goes on when the gateway was away, and when the model was", async (t) => {
    const gateway = await startGateway(t);
    const model = startModel(t, gateway);
    const page = await open(t, `${gateway.base}/examples/answer.html`);

    await ask(page);
    await gateway.kill9();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    const before = (await textOf(page)).length;
    await until(async () => (await textOf(page)).length > before || wholeAnswer.test(await textOf(page)), "further words, if any are left", 60);
    model.kill("SIGKILL");
    startModel(t, gateway);

    await assertCompletes(page);
  });
});
