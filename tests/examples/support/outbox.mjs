// What holds for every outbox example, on each engine and in each language.

import assert from "node:assert/strict";
import { call, publishBatch, readAll } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { renewEpochs } from "../../support/restore.mjs";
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

/** Continues after `assertEachOrderCountsOnce`, which has handled events 1 to 5. */
export async function assertStopsAtGap(gateway, [program, ...args]) {
  const trim = (through) => call(gateway, "DELETE", `/streams/orders/events?through=${through}`);
  const assertFails = async (message) => {
    const { code, stdout, stderr } = await run(program, args);
    assert.deepEqual([code, stdout], [1, ""], stderr);
    assert.match(stderr, message);
  };

  await trim(5);
  assert.equal((await run(program, args)).stdout, "ada has paid 120\n", "trimming handled events is not a gap");

  await publishBatch(gateway, "orders", Array(3).fill({ customer: "ada", total: 100 }));
  await trim(8);
  await assertFails(/gap: events 7 to 8 were deleted/);

  await renewEpochs(gateway);
  await assertFails(/gap: the stream was deleted or restored/);

  await call(gateway, "DELETE", "/streams/orders");
  await assertFails(/gap: the stream was deleted or restored/);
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
