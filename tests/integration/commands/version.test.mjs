// engines: sqlite
// builds: broad asan

import assert from "node:assert/strict";
import { test } from "node:test";
import { program, runToEnd } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";

test("the program works with a SQLite that two writers cannot damage a file with", async () => {
  const { stdout } = await runToEnd(["version"]);

  const [, major, minor, patch] = /^SQLite (\d+)\.(\d+)\.(\d+)$/m.exec(stdout).map(Number);
  assert.ok(major * 1e6 + minor * 1e3 + patch >= 3_051_003, stdout);
});

test("the version lists a library exactly if the executable contains it", async () => {
  const { stdout } = await runToEnd(["--version"]);
  const shared = (await run("readelf", ["--dynamic", program])).stdout;

  for (const [name, file] of Object.entries({ Boost: "libboost_json", RE2: "libre2", liburing: "liburing", OpenSSL: "libssl" })) {
    assert.equal(new RegExp(`^${name} [1-9]`, "m").test(stdout), !shared.includes(`[${file}.so`), `${name}\n${stdout}${shared}`);
  }
});
