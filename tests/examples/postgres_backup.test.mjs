// engines: postgres
// builds: release
//
// The Postgres commands of docs/operations/backup.md.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { call, fill } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";

test("a reader gets a gap after a dump is restored", async (t) => {
  const gateway = await startGateway(t);
  const page = "docs/operations/backup.md";
  const manual = await openManualPage(t, page);
  const text = await readFile(new URL(`../../${page}`, import.meta.url), "utf8");
  const [dump, restore] = text
    .match(/(?<=^```sh skip postgres\n).*?(?=^```)/gms)
    .map((commands) => commands.replaceAll("postgres://streamld@127.0.0.1/streamld", `'${gateway.store}'`));
  await fill(gateway, "orders", 3);
  await manual.shell(dump);
  await fill(gateway, "orders", 2);
  const before = (await call(gateway, "GET", "/streams/orders")).json;

  await gateway.stop();
  await manual.shell(restore);
  await gateway.start();
  await fill(gateway, "orders", 4);

  const response = await call(gateway, "GET", `/streams/orders/events?after=${before.head}&epoch=${before.epoch}`);
  assert.equal(response.status, 409);
  assert.equal(response.json.reason, "epoch");
  assert.equal(response.json.head, 7);
});
