// engines: postgres
// builds: release
//
// A dump that is loaded under connected readers, and a gateway that starts on a standby. postgres_recovery.test.mjs has the
// table of all the ways in which a database can change.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { Gateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { PostgresServer } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { connectReaders } from "../../support/restore.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

async function succeed(program, ...args) {
  const { code, stderr } = await run(program, args, { seconds: 60 });
  assert.equal(code, 0, stderr);
}

describe("a dump that is loaded below a running gateway", { skip: needsCommand("pg_dump", "--version") }, () => {
  test("is told to twenty readers on each transport that stay connected, and to those that come back", async (t) => {
    const gateway = await startGateway(t);
    const dump = join(gateway.dir, "copy.dump");
    for (let n = 1; n <= 5; n += 1) await publish(gateway, "s", n);
    await succeed("pg_dump", "--format=custom", `--file=${dump}`, gateway.store);
    for (let n = 6; n <= 10; n += 1) await publish(gateway, "s", n);
    const { epoch } = await streamInfo(gateway, "s");
    const readers = await connectReaders(t, gateway, "s", 20);

    await succeed("pg_restore", "--clean", "--if-exists", `--dbname=${gateway.store}`, dump);

    const heard = await Promise.all(readers.map(({ next }) => next));
    assert.deepEqual(
      heard.map((signal) => signal["@type"]),
      Array(80).fill("GapSignal"),
    );
    for (let n = 6; n <= 15; n += 1) await publish(gateway, "s", -n);
    const back = await call(gateway, "GET", at("s", `/events?after=10&epoch=${epoch}`));
    assert.equal(back.status, 409, back.text);
    assert.equal(back.json["@type"], "GapSignal", back.text);
    assert.equal((await readAll(gateway, "s")).length, 15);
  });
});

describe("a standby that takes over", () => {
  /** A standby at the address of its lost server; `prepare` is what that one still does. */
  async function standbyAlone(t, prepare) {
    const server = await PostgresServer.create(t, { fsync: false });
    await prepare(server);
    const standby = server.standby(t);
    await server.stop("immediate");
    await standby.start();
    return standby;
  }

  test("and is not promoted yet: a gateway starts, reads, and publishes from then on", async (t) => {
    const standby = await standbyAlone(t, async (server) => {
      const before = await startGateway(t, { store: server.url() });
      await publish(before, "s", 1);
      await before.stop();
    });

    const gateway = await startGateway(t, { store: standby.url() });
    const post = () => call(gateway, "POST", at("s", "/events"), { body: "2" });
    assert.equal((await readAll(gateway, "s")).length, 1);
    assertProblem(await post(), 503, "store-unavailable");
    await standby.promote();

    await until(async () => (await post()).status === 201, "publishing works");
  });

  test("and is neither promoted yet nor has the schema: a start waits for it and says so", async (t) => {
    const standby = await standbyAlone(t, () => {});
    const gateway = new Gateway({ store: standby.url() });
    t.after(() => gateway.discard());

    const starting = gateway.start();
    await until(() => /has not been promoted yet/.test(gateway.stderr), "it says what it waits for");
    await standby.promote();

    await starting;
    await publish(gateway, "s", 0);
  });
});
