// engines: postgres
// builds: release asan
// load: light
//
// Starts without the right server, and several at once. Where there is none a start tries for 15 s, so the others go on beside it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertDense, at, call, publish } from "../../support/http.mjs";
import { freePort } from "../../support/port.mjs";
import { freshDatabase, serverVersion, sharedServer, withParts, withSql } from "../../support/postgres.mjs";
import { scaled } from "../../support/scale.mjs";
import { until } from "../../support/wait.mjs";

describe("faulty starts on Postgres", { concurrency: 2 }, () => {
  const serve = (store, ...args) => runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", store, ...args], 60);

  function assertRefused(end, words) {
    assert.notEqual(end.code, 0, end.stdout);
    assert.equal(end.signal, null);
    assert.match(end.stderr, words);
    assert.doesNotMatch(end.stdout, /listening on/);
    assert.doesNotMatch(end.stderr, /s3cret|terminate called|Sanitizer/);
  }

  test("no server there", async () => {
    assertRefused(await serve(`postgres://postgres:s3cret@127.0.0.1:${await freePort()}/nothing`), /refused|reach/i);
  });

  test("no such database, no such role", async () => {
    const server = sharedServer();
    assertRefused(await serve(withParts(server, { database: "streamld_no_such" })), /streamld_no_such/);
    assertRefused(await serve(withParts(server, { user: "streamld_nobody" })), /streamld_nobody/);
  });

  test("a URL that cannot be read", async () => {
    assertRefused(await serve("postgres://u:s3cret@host:port:port/x?no_such_setting=1"), /--store|store/);
  });

  test("a database of a newer program, or with another encoding", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", {});
    await gateway.stop();
    await withSql(gateway.store, (session) => session.run("UPDATE streamld.meta SET value = '999' WHERE key = 'schema_version'"));
    assertRefused(await serve(gateway.store), /newer|999/);

    const name = `${new URL(gateway.store).pathname.slice(1)}_latin`;
    await withSql(sharedServer(), async (session) => {
      const provider = (await serverVersion()) >= 15 ? "LOCALE_PROVIDER libc" : "";
      await session.run(`CREATE DATABASE ${name} ENCODING 'LATIN1' ${provider} LOCALE 'C' TEMPLATE template0`);
      assertRefused(await serve(withParts(sharedServer(), { database: name })), /UTF-?8/i);
      await session.run(`DROP DATABASE ${name} WITH (FORCE)`);
    });
  });

  test("eight gateways that start at once on an empty database agree", async (t) => {
    const database = await freshDatabase();
    const gateways = await Promise.all(Array.from({ length: scaled(8, 4) }, () => startGateway(t, { store: database.url })));
    t.after(() => database.drop());

    // Eight new connections at once: on a busy machine one may take longer than a publish waits.
    const publishFirst = (gateway, i) =>
      until(async () => {
        const headers = { "idempotency-key": `first-${i}` };
        const answer = await call(gateway, "POST", at("first", "/events"), { body: "{}", headers });
        return answer.status === 201 && answer.json.sequence;
      }, "it is accepted");
    const numbers = await Promise.all(gateways.map(publishFirst));

    assertDense(
      numbers.sort((a, b) => a - b),
      1,
      gateways.length,
    );
  });
});
