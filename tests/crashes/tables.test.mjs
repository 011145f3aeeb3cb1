// engines: sqlite postgres
// builds: release
//
// Crashes while many keyed streams are updated and compacted. On SQLite, these updates pass through the staging table.

import assert from "node:assert/strict";
import { test } from "node:test";
import { at } from "../support/http.mjs";
import { usesPostgres } from "../support/postgres.mjs";
import { generator, seed } from "../support/random.mjs";
import { amounts, oneOf, someSurvive } from "./support/choices.mjs";
import { ask, interruptionOf } from "./support/interruption.mjs";
import { assertWhole, withMachine } from "./support/machine.mjs";
import { momentsOf } from "./support/trace.mjs";

/** The number of trailing zero bits, so that some keys change often and others hardly ever. */
const keyOf = (sequence) => `k${Math.log2(sequence & -sequence)}`;

/** The only publisher of one stream. Each event's payload and idempotency key are its sequence number. */
class Table {
  acknowledged = 0;
  #epoch = null;

  constructor(stream) {
    this.stream = stream;
  }

  async publish(gateway, sequence) {
    const options = { headers: { "idempotency-key": `${sequence}` }, body: `${sequence}` };
    const answer = await ask(gateway, [201], "POST", at(this.stream, `/events?key=${keyOf(sequence)}`), options);
    assert.equal(answer.json.sequence, sequence);
    this.acknowledged = sequence;
  }

  async update(gateway, count) {
    for (let n = 0; n < count; n += 1) {
      await this.publish(gateway, this.acknowledged + 1);
      if (this.acknowledged % 7 === 0)
        await ask(gateway, [200], "DELETE", at(this.stream, `/events?through=${this.acknowledged - 1}&keep-latest=true`));
    }
  }

  /** Retries the publish that may have been interrupted, and compares the whole table. */
  async check(gateway) {
    await this.publish(gateway, this.acknowledged + 1);
    const { epoch } = (await ask(gateway, [200], "GET", at(this.stream))).json;
    this.#epoch ??= epoch;
    assert.equal(epoch, this.#epoch, `${this.stream}: a crash changes no epoch`);
    const expected = new Map(Array.from({ length: this.acknowledged }, (_, i) => [keyOf(i + 1), i + 1]));
    const { events } = (await ask(gateway, [200], "GET", at(this.stream, "/events?from=latest"))).json;
    assert.deepEqual(new Map(events.map(({ key, payload }) => [key, payload])), expected);
  }
}

async function forEach(tables, work) {
  const interruption = await interruptionOf(tables.map(work));
  if (interruption) throw interruption;
}

test("every table is complete after each crash", () =>
  withMachine(`seed ${seed}`, async (machine) => {
    const chance = generator(seed);
    const tables = Array.from({ length: 16 }, (_, i) => new Table(`table.${i}`));
    for (let round = 0; round < Math.min(amounts.kills, 100); round += 1) {
      const kind = usesPostgres ? "send postgres" : oneOf(chance, ["write log", "sync log"]);
      const point = `${oneOf(chance, momentsOf(kind))} ${kind} ${chance.between(10, usesPostgres ? 200 : 60)}`;
      const { diedAtPoint } = await machine.live({ point }, async (gateway) => {
        await forEach(tables, (table) => table.check(gateway));
        await forEach(tables, (table) => table.update(gateway, 200));
      });
      assert.ok(diedAtPoint);
      if (!usesPostgres && round % 2 === 1) machine.cutPower(someSurvive(chance));
    }
    const gateway = await machine.start();
    await forEach(tables, (table) => table.check(gateway));
    await assertWhole(machine.store);
  }));
