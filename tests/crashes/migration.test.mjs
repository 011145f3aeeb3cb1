// engines: sqlite
// builds: release
//
// A gateway dies at a write or a sync of its migration. The store must then be whole in one format or the other.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runToEnd } from "../support/gateway.mjs";
import { generator, seed } from "../support/random.mjs";
import { samplePath } from "../support/releases.mjs";
import { withoutExpiredKey } from "../support/transfer.mjs";
import { amounts, someSurvive, spread } from "./support/choices.mjs";
import { assertWhole, withMachine } from "./support/machine.mjs";
import { pointsOf } from "./support/trace.mjs";

const original = readFileSync(samplePath("3046d72", "sqlite.db"));

function migrate(machine, point) {
  machine.disk.follow({ call: "write", target: "database", bytes: original });
  machine.cutPower(() => true); // Writes the model's contents to the real file.
  return machine.live({ point }, (gateway) => gateway.signal("SIGTERM"));
}

async function contentsOf(machine) {
  await assertWhole(machine.store);
  const { code, stdout, stderr } = await runToEnd(["export", machine.store]);
  assert.equal(code, 0, stderr);
  return withoutExpiredKey(stdout);
}

const { calls, expected } = await withMachine("the rehearsal", async (machine) => ({
  ...(await migrate(machine)),
  expected: await contentsOf(machine),
}));

for (const failure of ["kill", "power failure"]) {
  test(`a ${failure} during the migration loses nothing`, async (t) => {
    const chance = generator(seed + failure.length);
    // The hundreds of page writes are all alike, so even the long form takes a sample.
    const points = pointsOf(calls).flatMap((ofKind) => spread(chance, ofKind, Math.min(amounts.pointsOfKind, 40)));
    let deaths = 0;
    for (const point of spread(chance, points, amounts.pointsOfLife)) {
      await withMachine(`seed ${seed}, ${point}`, async (machine) => {
        deaths += (await migrate(machine, point)).diedAtPoint;
        machine.assertDiskIsTrue();
        if (failure !== "kill") machine.cutPower(someSurvive(chance));
        assert.equal(await contentsOf(machine), expected);
        await machine.start();
        assert.equal(await contentsOf(machine), expected);
      });
    }
    assert.ok(deaths > 0, "no gateway reached its crash point");
    t.diagnostic(`${deaths} crashes`);
  });
}
