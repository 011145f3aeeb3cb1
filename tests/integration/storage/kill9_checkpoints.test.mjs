// engines: sqlite
// builds: broad release asan
//
// kill -9 of the gateway and of another program that publishes by SQL, while a third one copies the log back again and
// again: the file is whole each time, and holds what either was told.

import assert from "node:assert/strict";
import { env } from "node:process";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, call, readAll } from "../../support/http.mjs";
import { SqliteSession, sqliteOk } from "../../support/process.mjs";
import { generator, seed } from "../../support/random.mjs";
import { scaled } from "../../support/scale.mjs";
import { until, within } from "../../support/wait.mjs";

const rounds = Number(env.STREAMLD_KILL_ROUNDS ?? scaled(8, 3));

test("a file that two writers share and a third one checkpoints outlives their deaths", async (t) => {
  t.diagnostic(`seed ${seed}, ${rounds} rounds`);
  const chance = generator(seed);
  const gateway = await startGateway(t);
  const acknowledged = new Set();

  for (let round = 0; round < rounds; round += 1) {
    const goal = acknowledged.size + chance.between(20, 300);
    let isDead = false;
    const repeat = async (step) => {
      try {
        while (!isDead) await step();
      } catch (error) {
        if (!isDead) throw error; // Only the kill may cut it.
      }
    };
    const next = (who) => `${who}-${round}-${chance.between(0, 2 ** 40)}`;
    const overHttp = async () => {
      const name = next("http");
      const answer = await call(gateway, "POST", at("shared", "/events"), { body: JSON.stringify(name), fresh: true });
      assert.equal(answer.status, 201, answer.text);
      acknowledged.add(name);
    };
    const publisher = new SqliteSession(gateway.path);
    const bySql = async () => {
      const name = next("sql");
      await publisher.run(`INSERT INTO streamld_publish (stream, payload) VALUES ('shared', '"${name}"');`);
      acknowledged.add(name);
    };
    const copier = new SqliteSession(gateway.path);
    const modes = ["PASSIVE", "FULL", "RESTART", "TRUNCATE"];
    const checkpoint = () => copier.run(`PRAGMA wal_checkpoint(${modes[chance.between(0, 3)]});`);
    const work = [overHttp, overHttp, overHttp, bySql, checkpoint].map(repeat);

    await Promise.race([until(() => acknowledged.size >= goal, "some acknowledgements", 60), Promise.all(work)]);
    isDead = true;
    await Promise.all([gateway.kill9(), publisher.kill9(), copier.kill9()]);
    await within(Promise.all(work), "the work ends with its processes");

    assert.equal(await sqliteOk(gateway.path, "PRAGMA integrity_check;"), "ok", `round ${round}`);
    await gateway.start();
    const events = await readAll(gateway, "shared");
    assertSequences(events, 1, events.length, `round ${round}`);
    const stored = new Set(events.map((event) => event.payload));
    assert.equal(stored.size, events.length, `round ${round}: nothing is stored twice`);
    for (const name of acknowledged) assert.ok(stored.has(name), `round ${round}: ${name} was acknowledged`);
  }
});
