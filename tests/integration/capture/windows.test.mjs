// engines: postgres
// builds: release
//
// A page shows the newest rows of a captured table with watchStreams, while rows change, responses are slow or fail,
// connections are cut, and the capture's queue stalls. STREAMLD_SEED chooses the first seed, and STREAMLD_SEEDS their number.

import assert from "node:assert/strict";
import { env } from "node:process";
import { describe, it } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { watchStreams } from "../../../web/client/dist/store.js";
import { connectWithAbsence } from "../../client/support/absence.mjs";
import { captureTools } from "../../support/capture.mjs";
import { allTransports } from "../../support/client.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { SqlSession } from "../../support/postgres.mjs";
import { seed as firstSeed, generator } from "../../support/random.mjs";
import { lockStream } from "../../support/stream_lock.mjs";
import { until } from "../../support/wait.mjs";

async function runSeed(t, gateway, seed, transport) {
  const table = `${transport}_${seed}`;
  const { sql, capture, drained } = captureTools(gateway);
  await sql(`CREATE TABLE ${table} (id serial PRIMARY KEY, edits int DEFAULT 0); INSERT INTO ${table} SELECT FROM generate_series(1, 40)`);
  await capture(table, "--columns", "*");
  const session = await SqlSession.open(gateway.store);
  t.after(() => session.close());
  const { client, proxy, away } = await connectWithAbsence(t, gateway, { transport });
  const [random, network] = [generator(seed), generator(-seed)];
  const pick = (items) => items[random.between(0, items.length - 1)];
  const page = { limit: 5, queries: 0, newestQuery: 0, reversals: 0, stop() {} };
  t.after(() => page.stop());
  const newest = () => session.value(`SELECT json_agg(w)::text FROM (SELECT * FROM ${table} ORDER BY id DESC LIMIT ${page.limit}) AS w`);
  const visibleRow = () => `(SELECT id FROM ${table} ORDER BY id DESC LIMIT 1 OFFSET ${random.between(0, 4)})`;

  async function refresh({ signal }) {
    const query = ++page.queries;
    const rows = await newest();
    await pause(network.chance(0.4) ? 150 : 0); // This varies the interleaving, and no check depends on it.
    if (network.chance(0.05)) throw new Error("status 502");
    signal.throwIfAborted();
    if (query < page.newestQuery) page.reversals += 1;
    Object.assign(page, { rows, newestQuery: query });
  }
  function scroll() {
    page.stop();
    page.limit += 1;
    page.stop = watchStreams(table, refresh, { client, interval: 5, onStatus: ({ state }) => (page.state = state) });
  }
  const write = () =>
    session.run(
      pick([
        `INSERT INTO ${table} DEFAULT VALUES`,
        `UPDATE ${table} SET edits = edits + 1 WHERE id = ${visibleRow()}`,
        `DELETE FROM ${table} WHERE id = ${visibleRow()}`,
      ]),
    );
  const isExact = () => until(async () => page.rows === (await newest()), "a window that equals the query");

  async function stallQueue() {
    const lock = await lockStream(t, gateway, table);
    await write();
    scroll();
    await isExact();
    await write();
    await lock.run("COMMIT");
    await isExact();
  }
  /** No event reports this change, because it lies between the first response and the start of the subscription. */
  async function writeBeforeStart() {
    await away(async () => {
      scroll();
      await isExact();
      await write();
      await drained(table);
    });
    await isExact();
  }

  scroll();
  const actions = [write, write, write, write, write, write, scroll, () => proxy.cut()];
  for (const ending of [stallQueue, writeBeforeStart]) {
    await until(() => page.state === "live", "a live watch");
    for (let step = 0; step < 20; step += 1) {
      await pick(actions)();
      await pause(pick([0, 10, 60]));
    }
    await isExact();
    await ending();
  }
  assert.equal(page.reversals, 0, "an older response has replaced a newer one");
}

describe("a window of a captured table", { concurrency: 3 }, () => {
  const gateway = sharedGateway();
  for (let seed = firstSeed; seed < firstSeed + Number(env.STREAMLD_SEEDS ?? 2); seed += 1)
    for (const transport of allTransports) it(`seed ${seed} over ${transport}`, (t) => runSeed(t, gateway, seed, transport));
});
