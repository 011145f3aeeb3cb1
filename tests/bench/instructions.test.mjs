// engines: sqlite
// builds: release
// extended: sqlite
// tools: valgrind
// load: long
//
// Fails if a publish needs more instructions than recorded.json allows. With another toolchain, it is skipped, even in CI.

import assert from "node:assert/strict";
import { test } from "node:test";
import { needsCommand } from "../support/tools.mjs";
import { recorded, toolchain } from "./instructions/recorded.mjs";
import { forms, measure, workloads } from "./instructions/workloads.mjs";

const tolerancePercent = 5;

const actual = toolchain();
const skip =
  actual === recorded.toolchain ? needsCommand("valgrind", "--version") : `this machine uses ${actual}, but the counts are for ${recorded.toolchain}`;

for (const [name, expected] of Object.entries(recorded.counts)) {
  test(`the workload ${name} needs at most ${tolerancePercent}% more instructions than recorded`, { skip }, async (t) => {
    const { count } = await measure(workloads[name], forms.short);
    const result = `${name} needs ${count} instructions per event, and ${expected} are recorded.`;
    t.diagnostic(result);
    assert.ok(
      count <= expected * (1 + tolerancePercent / 100),
      `${result} Profile it with "./dev instructions --short ${name}", or accept it with "./dev instructions --record".`,
    );
  });
}
