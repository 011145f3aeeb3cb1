// engines: sqlite
// builds: release
//
// Runs docs/operations/configuration.md, and checks its units.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd } from "../support/gateway.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

const path = "docs/operations/configuration.md";

test("the examples work, and the reloaded limit applies", async (t) => {
  const page = await openManualPage(t, path);
  await page.run({ until: "Unix sockets" });
  await page.start("gateway", "echo $$ > pid; exec streamld serve --config streamld.conf");
  await page.shell("printf '%s\\n' 'max-batch = 500' 'poll-interval = 5s' >> streamld.conf; kill -HUP $(cat pid)");
  await until(() => /reloaded changed=max-batch.*need a restart settings=poll-interval/s.test(page.output("gateway")), "the reload is logged");

  const publish = (count) =>
    fetch(`${page.url()}/streams/a/events`, { method: "POST", headers: { "Content-Type": "application/x-ndjson" }, body: "1\n".repeat(count) });
  assert.equal((await publish(501)).status, 413);
  assert.equal((await publish(500)).status, 201);

  await page.run();

  const check = "streamld check --config streamld.conf";
  assert.match(await page.shell(`${check} --heartbeat 1m30s`), /store = sqlite:events.db\n.*max-payload = 2000000\n.*heartbeat = 90000ms\n/s);
  const origins = await page.shell(`STREAMLD_ALLOW_ORIGIN=https://a.example,https://b.example ${check} | grep allow-origin`);
  assert.equal(origins, "allow-origin = https://a.example\nallow-origin = https://b.example\n");
  const errors = await page.shell(`${check} --max-payload 1GB --hartbeat 5s || echo "status $?"`);
  assert.match(errors, /did you mean --heartbeat.*--max-payload must be a size from 1B to 16MiB.*status 2/s);
});

test("every spelling of a unit has its value", async () => {
  const bytes = [..."KMGT"].flatMap((letter, index) => [
    [`${letter}B`, 1000 ** (index + 1)],
    ...["iB", "i", ""].map((suffix) => [letter + suffix, 1024 ** (index + 1)]),
  ]);
  const milliseconds = {
    "ms msec millisecond milliseconds": 1,
    "s sec secs second seconds": 1000,
    "m min mins minute minutes": 60_000,
    "h hr hrs hour hours": 3_600_000,
    "d day days": 86_400_000,
    "w week weeks": 604_800_000,
  };
  // Each pair must have the same value: a number with the unit, and the same amount in another unit.
  const pairs = [
    ...[["B", 1], ...bytes].map(([unit, value]) => [`bytes=1${unit}`, `bytes=${value}`]),
    ...Object.entries(milliseconds).flatMap(([units, value]) => units.split(" ").map((unit) => [`age=1000${unit}`, `age=${value}s`])),
  ];

  const printed = async (side) => {
    const { code, stdout, stderr } = await runToEnd(["check", ...pairs.map((pair, index) => `--retention=s${index}?${pair[side]}`)]);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  assert.equal(await printed(0), await printed(1));
});
