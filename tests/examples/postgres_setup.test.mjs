// engines: postgres
// builds: release
//
// docs/operations/postgres.md, with unique database and role names because other tests share the server.

import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { psqlOk, sharedServer, withParts } from "../support/postgres.mjs";

test("the Postgres page sets up two gateways that share their events", async (t) => {
  const server = sharedServer();
  const { hostname, port, username } = new URL(server);
  const name = `manual_${randomBytes(6).toString("hex")}`;
  const page = await openManualPage(t, "docs/operations/postgres.md", {
    replace: {
      "runuser -u postgres -- psql": `psql --host=${hostname} --port=${port} --username=${username}`,
      "ROLE streamld LOGIN": `ROLE ${name} LOGIN`,
      "DATABASE streamld OWNER streamld": `DATABASE ${name} OWNER ${name}`,
      "postgres://streamld@127.0.0.1/streamld": withParts(server, { user: name, database: name }),
    },
  });
  t.after(async () => {
    await psqlOk(server, `DROP DATABASE IF EXISTS ${name} WITH (FORCE)`);
    await psqlOk(server, `DROP ROLE IF EXISTS ${name}`);
  });

  await page.run();
});
