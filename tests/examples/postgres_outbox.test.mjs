// engines: postgres
// builds: release
// tools: orms

import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { python } from "../support/tools.mjs";
import { assertEachOrderCountsOnce, assertStopsAtGap, assertStreamFollowsModel, example } from "./support/outbox.mjs";

test("outbox_postgres.py: each order counts once, and a gap is an error", async (t) => {
  const gateway = await startGateway(t);
  const command = [python, example("outbox_postgres.py"), gateway.store];
  await assertEachOrderCountsOnce(gateway, command);
  await assertStopsAtGap(gateway, command);
});

test("outbox_postgres.mjs: each order counts once, and a gap is an error", async (t) => {
  const gateway = await startGateway(t);
  const command = [process.execPath, example("outbox_postgres.mjs"), gateway.store];
  await assertEachOrderCountsOnce(gateway, command);
  await assertStopsAtGap(gateway, command);
});

test("outbox_django.py: the stream has what the table has", async (t) => {
  await assertStreamFollowsModel(await startGateway(t));
});
