// engines: sqlite postgres
// builds: release
// extended: postgres
// load: long
//
// Fails if an ordinary operation is refused, or costs clearly more than costs/recorded.json says.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { program } from "../support/gateway.mjs";
import { usesPostgres } from "../support/postgres.mjs";
import { needsMount } from "../support/tools.mjs";
import { meterFor, rows } from "./costs/measure.mjs";
import { higherUnits, recorded } from "./costs/recorded.mjs";

// A busy machine can only add costs, such as the gateway's periodic checks. A fault adds them in every run.
const attemptsMax = 8;

const engine = usesPostgres ? "postgres" : "sqlite";
const cleanups = [];
const measure = meterFor({ after: (cleanup) => cleanups.unshift(cleanup) }, engine, program);
const withoutMount = needsMount();

after(async () => {
  for (const cleanup of cleanups) await cleanup();
});

for (const row of rows)
  test(`${row.name} costs no more than recorded`, { skip: row.limit && withoutMount }, async (t) => {
    const expected = recorded[engine][row.name];
    assert.ok(expected, 'This row has no recorded costs. Run "./dev costs --record".');
    let costs = await measure(row);
    for (let attempt = 1; attempt < attemptsMax && higherUnits(engine, row, costs, expected).length > 0; attempt += 1) {
      t.diagnostic(`attempt ${attempt} cost ${JSON.stringify(costs)}`);
      costs = await measure(row);
    }
    assert.deepEqual(
      higherUnits(engine, row, costs, expected),
      [],
      `It costs ${JSON.stringify(costs)}, and ${JSON.stringify(expected)} is recorded. If that is intended, run "./dev costs --record".`,
    );
  });
