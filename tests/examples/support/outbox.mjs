// What holds for every outbox example, on each engine and in each language.

import assert from "node:assert/strict";
import { call, publishBatch, readAll } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { renewEpochs } from "../../support/restore.mjs";
import { bySql } from "../../support/retention.mjs";
import { python } from "../../support/tools.mjs";

/** `command`: the program and its arguments. Each run places one order of 20 and counts what has come. */
export async function assertEachOrderCountsOnce(gateway, [program, ...args]) {
  const order = async () => {
    const { code, stdout, stderr } = await run(program, args, { seconds: 60 });
    assert.equal(code, 0, stderr);
    return stdout;
  };

  assert.equal(await order(), "ada has paid 20\n");
  await Promise.all(Array.from({ length: 3 }, order));
  assert.equal(await order(), "ada has paid 100\n");

  const events = await readAll(gateway, "orders");
  assert.deepEqual(
    events.map(({ payload }) => payload),
    Array(5).fill({ customer: "ada", total: 20 }),
  );
}

/** The recovery that docs/guides/workers.md describes under "Process each event exactly once". */
function rebuildRevenue(gateway) {
  const totals = "DELETE FROM revenue; INSERT INTO revenue SELECT customer, sum(total) FROM orders GROUP BY customer;";
  return bySql(gateway, {
    sqlite: `BEGIN IMMEDIATE; ${totals}
      UPDATE progress SET (position, epoch) = (SELECT head, epoch FROM streamld_stream WHERE name = 'orders');
      COMMIT;`,
    postgres: `BEGIN ISOLATION LEVEL REPEATABLE READ; ${totals}
      UPDATE consumer_epoch SET epoch = (SELECT epoch FROM streamld.stream WHERE name = 'orders');
      SELECT streamld.save_offset('orders', 'revenue', head) FROM streamld.stream WHERE name = 'orders';
      COMMIT;`,
  });
}

/** Continues after `assertEachOrderCountsOnce`, which has handled events 1 to 5. */
export async function assertStopsAtGap(gateway, [program, ...args]) {
  const trim = (through) => call(gateway, "DELETE", `/streams/orders/events?through=${through}`);
  const assertFailsUntilRebuilt = async (message, total) => {
    const { code, stdout, stderr } = await run(program, args);
    assert.deepEqual([code, stdout], [1, ""], stderr);
    assert.match(stderr, message);
    await rebuildRevenue(gateway);
    assert.equal((await run(program, args)).stdout, `ada has paid ${total}\n`);
  };

  await trim(5);
  assert.equal((await run(program, args)).stdout, "ada has paid 120\n", "trimming handled events is not a gap");

  await publishBatch(gateway, "orders", Array(3).fill({ customer: "ada", total: 100 }));
  await trim(8);
  await assertFailsUntilRebuilt(/gap: events 7 to 8 were deleted/, 160);

  await renewEpochs(gateway);
  await assertFailsUntilRebuilt(/gap: the stream was deleted or restored/, 200);

  await call(gateway, "DELETE", "/streams/orders");
  await assertFailsUntilRebuilt(/gap: the stream was deleted or restored/, 240);
}

/** outbox_django.py creates, changes, deletes and rolls back, and prints its table. */
export async function assertStreamFollowsModel(gateway) {
  const { code, stdout, stderr } = await run(python, [example("outbox_django.py"), gateway.store]);
  assert.equal(code, 0, stderr);

  const told = (await readAll(gateway, "orders")).map(({ key, deleted, payload }) => `${key}: ${deleted ? "deleted" : payload.total}`);
  assert.deepEqual(told, ["1: 20", "1: 25", "2: 8", "2: deleted"]);
  const { events } = (await call(gateway, "GET", "/streams/orders/events?from=latest")).json;
  assert.deepEqual(
    events.flatMap(({ deleted, payload }) => (deleted ? [] : [payload])),
    JSON.parse(stdout),
  );
}

export const example = (name) => new URL(`../${name}`, import.meta.url).pathname;
