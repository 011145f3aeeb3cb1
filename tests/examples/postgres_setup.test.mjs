// engines: postgres
// builds: release
//
// docs/operations/postgres.md, with unique database and role names because other tests share the server.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { psqlOk, sharedServer, withParts, withSql } from "../support/postgres.mjs";

test("the Postgres page sets up two gateways, and one with a restricted role", async (t) => {
  const server = sharedServer();
  const { hostname, port, username } = new URL(server);
  const [owned, shop] = ["owned", "shop"].map((name) => `manual_${name}_${randomBytes(6).toString("hex")}`);
  const urlOf = (name) => withParts(server, { user: name, database: name });
  const page = await openManualPage(t, "docs/operations/postgres.md", {
    replace: {
      "runuser -u postgres -- psql": `psql --host=${hostname} --port=${port} --username=${username}`,
      "ROLE streamld LOGIN": `ROLE ${owned} LOGIN`,
      "DATABASE streamld OWNER streamld": `DATABASE ${owned} OWNER ${owned}`,
      "postgres://streamld@127.0.0.1/streamld": urlOf(owned),
      "DATABASE shop": `DATABASE ${shop}`,
      "--dbname=shop": `--dbname=${shop}`,
      "ROLE shop_gateway": `ROLE ${shop}`,
      "postgres://shop_gateway@127.0.0.1/shop": urlOf(shop),
    },
  });
  t.after(async () => {
    for (const name of [owned, shop]) {
      await psqlOk(server, `DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
      await psqlOk(server, `DROP ROLE IF EXISTS ${name}`);
    }
  });

  await page.run();

  const published = await page.shell(`curl --json '{"id":1}' ${page.url()}/streams/orders/events`);
  assert.deepEqual(JSON.parse(published), { stream: "orders", sequence: 1 });
  await assert.rejects(
    withSql(urlOf(shop), (session) => session.run("CREATE TABLE streamld.extra ()")),
    /permission denied/,
  );
});
