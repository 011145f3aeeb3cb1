// engines: postgres
// builds: release
//
// Settings of a session, a role or a URL that must not weaken the gateway's guarantees.

import assert from "node:assert/strict";
import { chmodSync, chownSync } from "node:fs";
import { test } from "node:test";
import { makeCertificate } from "../../support/certificate.mjs";
import { operatorFile } from "../../support/credentials.mjs";
import { program, startGateway } from "../../support/gateway.mjs";
import { fill, readAll } from "../../support/http.mjs";
import { forThisVersion, freshDatabase, PostgresServer, psqlOk, serverUser } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { readSample } from "../../support/releases.mjs";
import { until } from "../../support/wait.mjs";

const samples = {
  "a new store": "",
  "a store of 98071e8": readSample("98071e8", "postgres.sql"),
};

for (const [name, dump] of Object.entries(samples)) {
  test(`in ${name}, session_replication_role does not restart the numbers of a deleted stream`, async (t) => {
    const database = await freshDatabase();
    await psqlOk(database.url, await forThisVersion(dump));
    const gateway = await startGateway(t, { store: database.url });
    t.after(database.drop);
    await fill(gateway, "s", 3);

    await psqlOk(
      database.url,
      "SET session_replication_role = replica; SELECT streamld.delete_stream('s'); SELECT streamld.publish('s', n::text) FROM generate_series(1, 2) AS n",
    );

    const events = await readAll(gateway, "s");
    assert.deepEqual(
      events.map(({ sequence }) => sequence),
      [4, 5],
    );
  });
}

test("sslrootcert=system verifies the server with the system's authorities, or does not connect", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false });
  const url = `${server.url()}?sslrootcert=system`;
  const start = async (store, ...variables) => run("env", [...variables, program, "check", "--store", store]);
  const service = operatorFile("[shop]\nsslrootcert=system\n", t);

  assert.match((await start(url)).stderr, /does not support SSL/);
  assert.match((await start(server.url(), "PGSSLROOTCERT=system")).stderr, /does not support SSL/);
  assert.match((await start(`${url}&sslmode=prefer`)).stderr, /requires sslmode=verify-full/);
  assert.notEqual((await start(`${server.url()}?service=shop`, `PGSERVICEFILE=${service}`)).code, 0);

  const { certificate, key } = await makeCertificate(server.folder);
  chownSync(key, serverUser().uid ?? -1, -1);
  chmodSync(key, 0o600);
  await server.configure({ ssl: "on", ssl_cert_file: certificate, ssl_key_file: key });
  await until(async () => (await start(url, `SSL_CERT_FILE=${certificate}`)).code === 0, "a verified connection");
  assert.match((await start(url)).stderr, /certificate verify failed/);
});
