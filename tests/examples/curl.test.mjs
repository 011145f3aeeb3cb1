// engines: sqlite
// builds: release
// tools: jq
//
// The recipes of docs/guides/curl.md print what the page shows.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

test("the curl recipes print what the page shows", async (t) => {
  const page = await openManualPage(t, "docs/guides/curl.md");
  await copyFile(new URL("job.sh", import.meta.url), `${page.dir}/job.sh`);
  await page.run();
  assert.equal(await page.shell("streamld read notes --format payload"), '{"note":"Leave it at \\"the door\\"","total":12.5}\n');
  assert.equal(await page.shell("streamld read build.7 --format payload"), '"compiling"\n"linking"\n');
  assert.equal(await page.shell("bash job.sh build.8 printf 'compiling\\nlinking\\n'"), "compiling\nlinking\n");
  await copyFile(new URL("worker.sh", import.meta.url), `${page.dir}/worker.sh`);
  await page.start("worker", "bash worker.sh orders audit");
  const stored = "starting after event 0\nevent 1: order 101\nevent 2: order 102\nevent 3: order 103\n";
  await until(() => page.output("worker") === stored, "the stored events");

  await t.test("the worker retries while the gateway is down", async () => {
    await page.stop("gateway");
    await until(() => /curl: /.test(page.output("worker")), "a failed request");
    await page.start("gateway", "streamld serve");
    await page.shell(`streamld publish orders '{"id":104}'`);
    await until(() => /event 4: order 104/.test(page.output("worker")), "the new event");
  });

  await t.test("the worker exits with status 3 at a trimmed event and after a deletion", async () => {
    const runWorker = (consumer) => page.shell(`bash worker.sh orders ${consumer} || echo "status $?"`);
    await page.stop("worker");
    await page.shell(`curl -f -X DELETE $STREAMLD_URL/streams/orders; streamld publish orders '{"id":105}'`);

    assert.match(await runWorker("late"), /"reason":"trimmed"\}\s+status 3\n$/);
    assert.match(await runWorker("audit"), /"reason":"trimmed"\}\s+status 3\n$/);
  });
});
