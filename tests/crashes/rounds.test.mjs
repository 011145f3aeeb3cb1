// engines: sqlite postgres
// builds: release
//
// One crash after the other on the same store, under load: from outside at a random time, or at a random point, which may lie in
// the recovery from the crash before.

import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { usesPostgres } from "../support/postgres.mjs";
import { generator, seed } from "../support/random.mjs";
import { report } from "./support/author.mjs";
import { amounts, oneOf, someSurvive } from "./support/choices.mjs";
import { Load } from "./support/load.mjs";
import { assertWhole, withMachine } from "./support/machine.mjs";
import { momentsOf } from "./support/trace.mjs";

const rounds_of_store = 50;

// About so many calls of each kind make a round.
const calls = usesPostgres
  ? { "send postgres": 150, "send client": 150 }
  : { "write log": 25, "sync log": 20, "write database": 30, "rename marker": 1, "send client": 150 };

function anyPoint(chance) {
  const kind = oneOf(chance, Object.keys(calls));
  return `${oneOf(chance, momentsOf(kind))} ${kind} ${chance.between(1, calls[kind])}`;
}

async function crash(machine, load, chance, point) {
  const steps = point ? 40 : chance.between(1, 25);
  const delay = chance.between(0, 5);
  const { diedAtPoint } = await machine.live({ point }, async (gateway) => {
    await load.audit(gateway);
    const interruption = await load.runInto(gateway, steps, () => pause(delay).then(() => gateway.kill9()));
    if (interruption) throw interruption;
  });
  return diedAtPoint;
}

const kill = (machine, load, chance) => crash(machine, load, chance, chance.chance(0.5) ? anyPoint(chance) : "");

async function cutPower(machine, load, chance) {
  const diedAtPoint = await crash(machine, load, chance, chance.chance(0.8) ? anyPoint(chance) : "");
  if (diedAtPoint) machine.assertDiskIsTrue();
  // What a killed gateway has not synced is there for the next one, and must be synced before that one tells of it.
  if (chance.chance(0.25) && diedAtPoint) await kill(machine, load, chance);
  machine.cutPower(someSurvive(chance));
}

async function repeat(t, count, round) {
  const tallies = [];
  let dropped = 0;
  for (let first = 1; first <= count; first += rounds_of_store) {
    await withMachine(`seed ${seed}, rounds from ${first}`, async (machine) => {
      const load = new Load(generator(seed + first));
      for (let n = first; n <= count && n < first + rounds_of_store; n += 1) await round(machine, load, generator(seed * 1_000_003 + n));
      await load.finish(await machine.start());
      await assertWhole(machine.store);
      tallies.push(...load.tallies);
      dropped += machine.disk.dropped;
    });
  }
  t.diagnostic(`${count} rounds; ${report(tallies)}${dropped > 0 ? `; ${dropped} sectors dropped` : ""}`);
}

test("kills lose nothing, and subscribers resume", (t) => repeat(t, amounts.kills, kill));

if (!usesPostgres) test("power cuts lose nothing, and subscribers resume", (t) => repeat(t, amounts.powerCuts, cutPower));
