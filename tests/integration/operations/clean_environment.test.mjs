// engines: sqlite
// builds: broad release
//
// The environment in which ctest runs every test.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { runOk } from "../../support/run.mjs";
import { within } from "../../support/wait.mjs";

const script = fileURLToPath(new URL("../../support/clean_environment.sh", import.meta.url));

/** Returns those of the variables that a test still has, and those for npm. */
async function cleaned(variables) {
  const given = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  const lines = (await runOk("env", "-i", `PATH=${process.env.PATH}`, ...given, script, "env")).split("\n");
  return Object.fromEntries(lines.map((line) => line.split("=")).filter(([name]) => name in variables || name.startsWith("npm_")));
}

test("only npm keeps the caller's proxy", async () => {
  const left = await cleaned({ http_proxy: "http://a", HTTPS_PROXY: "http://b", ALL_PROXY: "http://c", no_proxy: "d" });

  assert.deepEqual(left, { npm_config_proxy: "http://a", npm_config_https_proxy: "http://b", npm_config_noproxy: "d" });
});

test("settings of the gateway and its commands are removed, and the tests' own variables stay", async () => {
  const own = { STREAMLD_CASE: "a b", STREAMLD_SEED: "7", STREAMLD_TEST_HTTP: "2", TMPDIR: "/tmp" };

  assert.deepEqual(await cleaned({ ...own, STREAMLD_TOKEN: "a", STREAMLD_CONFIG: "b", STREAMLD_SHARDS: "1", PGSSLMODE: "require" }), own);
});

test("a test leads its own session, and keeps its exit code", async () => {
  const child = spawn(script, ["sh", "-c", 'test "$(cut -d " " -f 6 /proc/$$/stat)" = $$ && exit 77']);

  assert.deepEqual(await within(once(child, "exit"), "the exit"), [77, null]);
});

test("an interrupt ends the test and its children", async () => {
  const child = spawn(script, ["sh", "-c", "sleep 100 & echo started; wait"]);
  await within(once(child.stdout, "data"), "the start");

  child.kill("SIGINT");

  // The output closes only when the last process that inherited it has ended.
  await within(once(child.stdout, "close"), "the end of the output");
});
