// engines: sqlite
// builds: broad asan
//
// Sizes and durations have the same syntax in settings, retention rules and command options.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { fill } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";

test("every source of settings accepts units, and check prints values that it accepts again", async (t) => {
  const config = join((await startGateway(t)).dir, "units.conf");
  await writeFile(config, "max-body = 1.5 MB\ndrain = 1 min 30 s\nretention = a?age=1h30m&bytes=2M&expire-after=2w\n");

  const { stdout, stderr } = await run("env", ["STREAMLD_MAX_PAYLOAD=512k", program, "check", "--config", config, "--heartbeat", "1.5s"]);

  const lines = [
    "max-body = 1500000",
    "drain = 90000ms",
    "retention = a?age=90m&bytes=2MiB&expire-after=14d",
    "max-payload = 524288",
    "heartbeat = 1500ms",
  ];
  for (const line of lines) assert.ok(stdout.split("\n").includes(line), `${line} in: ${stdout}${stderr}`);
  await writeFile(config, stdout);
  assert.equal((await runToEnd(["check", "--config", config])).stdout, stdout);
});

test("the help shows defaults with units", async () => {
  const { stdout } = await runToEnd(["serve", "--help"]);

  assert.match(stdout, /^ {2}--max-payload SIZE \(default: 1MiB\)/m);
  assert.match(stdout, /^ {2}--heartbeat DURATION \(default: 15s\)/m);
});

test("a size with a unit is the exact limit", async (t) => {
  const gateway = await startGateway(t, { args: ["--max-payload", "1.5KB"] });
  const publish = (bytes) =>
    fetch(`${gateway.base}/streams/a/events`, { method: "POST", headers: { "Content-Type": "image/png" }, body: Buffer.alloc(bytes) });

  assert.equal((await publish(1500)).status, 201);
  assert.equal((await publish(1501)).status, 413);
});

test("command options accept the same units", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "a", 1);
  const key = join(gateway.dir, "jwt.key");
  await writeFile(key, "0123456789abcdef".repeat(4));
  const json = async (...words) => {
    const { code, stdout, stderr } = await runToEnd([...words, "--json"]);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  };

  const rule = await json("retention", "b", "--age", "1h30m", "--bytes", "1.5 GB", "--url", gateway.base);
  assert.deepEqual([rule.age, rule.bytes], [5400, 1.5e9]);
  assert.equal((await json("read", "a", "--since", "1 hour 30 min", "--url", gateway.base)).sequence, 1);
  const earliest = Math.floor(Date.now() / 1000) + 5400;
  const { expiresAt } = await json("token", "sign", "--key-file", key, "--subscribe", "a", "--expires", "1.5h");
  assert.ok(expiresAt >= earliest && expiresAt <= Date.now() / 1000 + 5400);
});

test("an invalid, overflowing or out-of-range value is rejected with the list of units", async () => {
  const sizes = ["2XB", "-1MB", "99999999999999999999", "20000000TiB"];
  const durations = ["5", "6M", "1h30", "99999999999999999999d"];
  for (const [option, prefix, values, units] of [
    ["--max-payload", "", [...sizes, "0", "17MiB"], "KB, MB, GB"],
    ["--retention", "a?bytes=", [...sizes, "8192TiB"], "KB, MB, GB"],
    ["--heartbeat", "", [...durations, "499ms", "5m1ms"], "ms, s, m, h, d and w"],
    ["--retention", "a?age=", [...durations, "1500ms", "9007199254740992s"], "ms, s, m, h, d and w"],
  ]) {
    for (const value of values) {
      const { code, stderr } = await runToEnd(["check", `${option}=${prefix}${value}`]);

      assert.equal(code, 2, `${option} ${value}`);
      for (const part of [option, `'${value}'`, units]) assert.ok(stderr.includes(part), `${part} in: ${stderr}`);
    }
  }
});
