// engines: sqlite
// builds: release
// tools: prometheus
//
// docs/operations/monitoring.md

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { needsCommand } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";

const path = "docs/operations/monitoring.md";
const read = (name) => readFile(new URL(`../../${name}`, import.meta.url), "utf8");

test("the gateway has the health checks, log lines and metrics that the page names", async (t) => {
  const page = await openManualPage(t, path);
  await page.run();
  await page.start("gateway", "streamld serve --metrics-stream 'orders.*'");
  await page.shell("streamld health; streamld publish orders.eu 1");
  assert.deepEqual(await (await fetch(`${page.url()}/readyz`)).json(), { status: "ready", wakes: "notified" });
  await page.shell(`curl -H 'X-Request-Id: checkout-42' ${page.url()}/streams/missing`);
  await until(() => /request refused status=404 problem=unknown-stream .*request_id=checkout-42/.test(page.output("gateway")), "the log line");

  const metrics = await page.shell(`curl ${page.url()}/metrics`);
  assert.match(metrics, /^streamld_events_published_total 1$/m);
  for (const name of (await read(path)).match(/\bstreamld_\w+/g)) assert.ok(metrics.includes(`# TYPE ${name} `), name);
  await t.test("Prometheus accepts the configuration", { skip: needsCommand("promtool", "--version") }, async () => {
    assert.match(await page.shell("promtool check config prometheus.yml"), /SUCCESS/);
  });
});

test("every alert has a documented severity and a description", async () => {
  const alerts = (await read("docker/monitoring/alerts.yml")).split("- alert: ").slice(1);

  assert.ok(alerts.length > 20, "the alerts were found");
  for (const alert of alerts) assert.match(alert, /severity: (critical|warning)\b.*description: \S/s);
});
