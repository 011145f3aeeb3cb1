// engines: sqlite
// builds: release
// load: alone
//
// After a seeded mix of faults, every view is correct and every publish is stored once. After a change of user, no view
// has the previous user's data, and none of that user's writes is sent. STREAMLD_SEED chooses the first seed, and
// STREAMLD_SEEDS their number. The runs keep one core busy, and their tokens last only three seconds, so the file runs alone.

import { env } from "node:process";
import { describe, it } from "node:test";
import { allTransports } from "../support/client.mjs";
import { seed as firstSeed } from "../support/random.mjs";
import { ChaosRun } from "./support/chaos.mjs";

describe("a page on a bad day", { concurrency: 8 }, () => {
  for (let seed = firstSeed; seed < firstSeed + Number(env.STREAMLD_SEEDS ?? 4); seed += 1)
    for (const transport of ["auto", "shared", ...allTransports]) it(`seed ${seed} over ${transport}`, (t) => new ChaosRun(seed).run(t, transport));
});
