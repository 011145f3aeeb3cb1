// engine: sqlite

import { test } from "node:test";
import { startGateway } from "../integration/support/gateway.mjs";
import { assertEachOrderCountsOnce, assertStreamFollowsModel, example } from "./support/outbox.mjs";

test("outbox_sqlite.py: each order counts once", async (t) => {
  const gateway = await startGateway(t);
  await assertEachOrderCountsOnce(gateway, ["python3", example("outbox_sqlite.py"), gateway.path, gateway.base]);
});

test("outbox_sqlite.mjs: each order counts once", async (t) => {
  const gateway = await startGateway(t);
  const driver = ["--import", example("support/node_sqlite.mjs")];
  await assertEachOrderCountsOnce(gateway, [process.execPath, ...driver, example("outbox_sqlite.mjs"), gateway.path, gateway.base]);
});

test("outbox_django.py: the stream has what the table has", async (t) => {
  await assertStreamFollowsModel(await startGateway(t));
});
