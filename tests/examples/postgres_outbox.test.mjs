// engine: postgres

import { test } from "node:test";
import { startGateway } from "../integration/support/gateway.mjs";
import { python } from "../integration/support/tools.mjs";
import { assertEachOrderCountsOnce, assertStreamFollowsModel, example } from "./support/outbox.mjs";

test("outbox_postgres.py: each order counts once", async (t) => {
  const gateway = await startGateway(t);
  await assertEachOrderCountsOnce(gateway, [python, example("outbox_postgres.py"), gateway.store]);
});

test("outbox_postgres.mjs: each order counts once", async (t) => {
  const gateway = await startGateway(t);
  await assertEachOrderCountsOnce(gateway, [process.execPath, example("outbox_postgres.mjs"), gateway.store]);
});

test("outbox_django.py: the stream has what the table has", async (t) => {
  await assertStreamFollowsModel(await startGateway(t));
});
