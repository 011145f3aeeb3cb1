// engines: sqlite
// builds: release
// tools: orms

import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { assertEachOrderCountsOnce, assertStopsAtGap, assertStreamFollowsModel, example } from "./support/outbox.mjs";

test("outbox_sqlite.py: each order counts once, and a gap is an error", async (t) => {
  const gateway = await startGateway(t);
  const command = ["python3", example("outbox_sqlite.py"), gateway.path, gateway.base];
  await assertEachOrderCountsOnce(gateway, command);
  await assertStopsAtGap(gateway, command);
});

test("outbox_sqlite.mjs: each order counts once, and a gap is an error", async (t) => {
  const gateway = await startGateway(t);
  const command = [process.execPath, example("outbox_sqlite.mjs"), gateway.path, gateway.base];
  await assertEachOrderCountsOnce(gateway, command);
  await assertStopsAtGap(gateway, command);
});

test("outbox_django.py: the stream has what the table has", async (t) => {
  await assertStreamFollowsModel(await startGateway(t));
});
