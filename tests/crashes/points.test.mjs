// engines: sqlite postgres
// builds: release
//
// A scripted life is rehearsed, to learn its calls. Then it is lived again for each point, on a new store, and ends there.

import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { test } from "node:test";
import { usesPostgres } from "../support/postgres.mjs";
import { generator, seed } from "../support/random.mjs";
import { until } from "../support/wait.mjs";
import { Author, report } from "./support/author.mjs";
import { amounts, someSurvive, spread } from "./support/choices.mjs";
import { assertWhole, withMachine } from "./support/machine.mjs";
import { close, create, publish, remove, saveOffset, trim } from "./support/steps.mjs";
import { pointsOf } from "./support/trace.mjs";

async function everyStep(gateway, author) {
  const batch = publish({ count: 20, bytes: 4000 }); // More than one write of the log takes.
  for (const step of [create, publish(), batch, saveOffset, trim, close, remove, publish(), publish({ closes: true })])
    await author.take(gateway, step);
}

/** The log is copied into the database while the gateway serves, and begins anew. */
async function longLog(gateway, author) {
  // One commit, and more than the 4 MiB that ask for a checkpoint. Of several, the last may come just behind it and rest in the log.
  await author.take(gateway, publish({ count: 5, bytes: 900_000 }));
  await until(() => !gateway.isRunning || statSync(gateway.path).size > 4_000_000, "a checkpoint");
  for (const step of [publish(), publish(), trim, publish()]) await author.take(gateway, step);
}

/** From the first start to the end of an orderly stop. */
const liveThrough = (machine, script, author, point) =>
  machine.live({ point, ioUring: "off" }, async (gateway) => {
    await script(gateway, author);
    gateway.signal("SIGTERM");
  });

async function crashAt(machine, script, point, survives) {
  const author = new Author("s");
  const { diedAtPoint } = await liveThrough(machine, script, author, point);
  machine.assertDiskIsTrue();
  if (survives) machine.cutPower(survives);

  const gateway = await machine.start();
  await author.audit(gateway);
  await author.take(gateway, author.state.closed ? remove : publish());
  await assertWhole(machine.store);
  return { diedAtPoint, tally: author.tally };
}

async function walk(t, script, { cutsPower = false, kinds = /./, pointsOfKind = amounts.pointsOfKind }) {
  const chance = generator(seed + Number(cutsPower));
  const { calls } = await withMachine("the rehearsal", (machine) => liveThrough(machine, script, new Author("s")));
  const points = pointsOf(calls).filter(([first]) => kinds.test(first));
  assert.ok(points.flat().includes(usesPostgres ? "before send postgres 1" : "before write database 1"), "the rehearsal is traced");
  assert.ok(usesPostgres || calls.some(({ target }) => target === "marker"), "the restore marker is traced");
  const lives = [];
  const chosen = points.flatMap((ofKind) => spread(chance, ofKind, pointsOfKind));
  for (const point of spread(chance, chosen, amounts.pointsOfLife)) {
    lives.push(await withMachine(`seed ${seed}, ${point}`, (machine) => crashAt(machine, script, point, cutsPower && someSurvive(chance))));
  }
  const deaths = lives.filter(({ diedAtPoint }) => diedAtPoint).length;
  assert.ok(deaths > 0, "no life has reached its point");
  t.diagnostic(`${points.flat().length} points, ${lives.length} tried, ${deaths} reached; ${report(lives.map(({ tally }) => tally))}`);
}

test("a kill at any point of a life loses nothing", (t) => walk(t, everyStep, {}));

if (!usesPostgres) {
  test("nor does a power cut there", (t) => walk(t, everyStep, { cutsPower: true, kinds: /database|log|journal|draft|marker|folder|client/ }));

  // Its thousands of writes are all alike.
  const pointsOfKind = Math.min(amounts.pointsOfKind, 16);
  test("nor one around a checkpoint", (t) => walk(t, longLog, { cutsPower: true, kinds: /(write|sync) database|sync log/, pointsOfKind }));
}
