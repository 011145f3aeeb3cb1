// engines: sqlite
// builds: release
//
// What the long form says before it starts anything.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../support/process.mjs";

const soak = fileURLToPath(new URL("run", import.meta.url));

for (const [args, status, words] of [
  [["--help"], 0, /^usage: /],
  [["1h"], 2, /MINUTES is a whole number/],
  [["--readers", "5"], 2, /--readers is a whole number from 270 on/],
  [["--reader", "500"], 2, /Unknown option/],
]) {
  test(`${args.join(" ")} ends with ${status}`, async () => {
    const { code, stdout, stderr } = await run(soak, args);
    assert.equal(code, status, stderr);
    assert.match(status === 0 ? stdout : stderr, words);
  });
}
