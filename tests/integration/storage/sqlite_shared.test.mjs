// engines: sqlite
// builds: broad release asan
//
// What other programs may do with the file while the gateway publishes into it.

import assert from "node:assert/strict";
import { stat } from "node:fs/promises";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish, readAll } from "../../support/http.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { scaled } from "../../support/scale.mjs";
import { until } from "../../support/wait.mjs";

/** Publishes to `busy` without a pause while `work` runs, four at a time. Every publish must succeed. */
async function besidePublishers(gateway, work) {
  let isOver = false;
  const publisher = async () => {
    while (!isOver) await publish(gateway, "busy", { n: 1 });
  };
  const publishers = Promise.all(Array.from({ length: 4 }, publisher));
  try {
    return await Promise.race([work(), publishers]);
  } finally {
    isOver = true;
    await publishers;
  }
}

describe("a file that others use, too", () => {
  test("whoever waits for the lock publishes, and learns the event's own number", async (t) => {
    const gateway = await startGateway(t);
    const numbers = [];
    const count = scaled(30, 10);

    await besidePublishers(gateway, async () => {
      for (let n = 0; n < count; n += 1) {
        const printed = await sqliteOk(
          gateway.path,
          `BEGIN IMMEDIATE;
          INSERT INTO streamld_publish (stream, payload) VALUES ('busy', '"mine"');
          SELECT head FROM streamld_stream WHERE name = 'busy';
          COMMIT;`,
        );
        numbers.push(Number(printed));
      }
    });

    const events = await readAll(gateway, "busy");
    const mine = events.filter(({ payload }) => payload === "mine").map(({ sequence }) => sequence);
    assert.equal(numbers.length, count);
    assert.deepEqual(numbers, mine);
  });

  test("VACUUM gives a trim's space back to the disk, and nobody is refused", async (t) => {
    const gateway = await startGateway(t);
    await sqliteOk(
      gateway.path,
      `INSERT INTO streamld_publish (stream, content_type, payload)
      WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 2000)
      SELECT 'large', 'application/octet-stream', zeroblob(10000) FROM c;`,
    );
    await call(gateway, "DELETE", at("large", "/events?through=1990"));
    await until(async () => (await sqliteOk(gateway.path, "SELECT count(*) FROM streamld_event;")) === "10", "the rows' end");

    await besidePublishers(gateway, async () => {
      await sqliteOk(gateway.path, "VACUUM;");
      await until(async () => (await stat(gateway.path)).size < 5_000_000, "a small file");
    });

    assert.equal((await readAll(gateway, "large")).length, 10);
  });
});
