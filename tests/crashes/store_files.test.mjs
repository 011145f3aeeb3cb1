// engines: sqlite
// builds: release
//
// The store's files are moved, replaced or made read-only below a gateway under load.

import assert from "node:assert/strict";
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import { Gateway, runToEnd } from "../support/gateway.mjs";
import { assertProblem, at, call, fill, streamInfo } from "../support/http.mjs";
import { sqliteOk } from "../support/process.mjs";
import { generator, seed } from "../support/random.mjs";
import { needsRight } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { Load } from "./support/load.mjs";
import { assertWhole, withMachine } from "./support/machine.mjs";

const post = (gateway) => call(gateway, "POST", at("probe", "/events"), { body: "1" });
const readiness = (gateway, status) => until(async () => (await call(gateway, "GET", "/readyz")).status === status, `/readyz says ${status}`);

async function assertRefuses(gateway) {
  assertProblem(await post(gateway), 503, "store-unavailable");
  await readiness(gateway, 503);
  assert.equal((await call(gateway, "GET", "/healthz")).status, 200);
}

/** The machine's gateway, but on this file and without crash points. */
function startOn(machine, store, options) {
  mkdirSync(dirname(store), { recursive: true });
  machine.gateway = new Gateway({ dir: machine.dir, store, ...options });
  return machine.gateway.start();
}

/** `mishap` resolves to where the database is afterwards. All that was acknowledged must be there once the gateway has come to its `end`. */
async function suffer(machine, end, mishap) {
  const gateway = await startOn(machine, join(machine.dir, "data/events.db"));
  const load = new Load(generator(seed));
  let path;
  await load.runInto(gateway, 30, async () => {
    path = await mishap(gateway.path);
    await assertRefuses(gateway);
    await until(() => /replaced/.test(gateway.stderr), "the log says why");
    await gateway[end]();
  });
  // A database without its marker counts as restored.
  if (!existsSync(`${path}-seen`)) move(`${gateway.path}-seen`, `${path}-seen`);
  await load.finish(await startOn(machine, path));
  await assertWhole(path);
}

function move(from, to) {
  renameSync(from, to);
  return to;
}

describe("publishing ends and nothing is lost, where", () => {
  test("the folder is moved", () =>
    withMachine("folder", (machine) => suffer(machine, "stop", (path) => join(move(dirname(path), `${machine.dir}/moved`), "events.db"))));

  test("the database is moved without its log", () =>
    withMachine("database", (machine) => suffer(machine, "kill9", (path) => move(path, `${path}.moved`))));

  test("the log is removed", () =>
    withMachine("log", (machine) =>
      suffer(machine, "kill9", (path) => {
        rmSync(`${path}-wal`);
        return path;
      }),
    ));

  test("a backup takes the database's name, and stays as it is", () =>
    withMachine("backup", async (machine) => {
      let backup;
      await suffer(machine, "stop", async (path) => {
        assert.equal((await runToEnd(["backup", path, `${path}.copy`])).code, 0);
        backup = { path, bytes: readFileSync(`${path}.copy`) };
        move(path, `${path}.old`);
        move(`${path}.copy`, path);
        return `${path}.old`;
      });
      assert.ok(readFileSync(backup.path).equals(backup.bytes));
    }));

  test("its own copy overwrites the database, as rsync does it, and another program publishes", () =>
    withMachine("copy", async (machine) => {
      const gateway = await startOn(machine, machine.path);
      await gateway.stop(); // The tables are in the database now, and the events will be in the log alone.
      await fill(await gateway.start(), "s", 4);

      copyFileSync(machine.path, `${machine.path}.copy`);
      move(`${machine.path}.copy`, machine.path);
      await until(() => /replaced/.test(gateway.stderr), "the log says why");
      await assertRefuses(gateway);
      await sqliteOk(machine.path, "INSERT INTO streamld_publish(stream, payload) VALUES ('s', '5')");
      await gateway.stop();

      assert.equal((await streamInfo(await gateway.start(), "s")).head, 5);
      await assertWhole(machine.path);
    }));
});

describe("a store that is made read-only", () => {
  test("with its file system refuses publishes, is read, and works again by itself", () =>
    withMachine("read-only", async (machine) => {
      const gateway = await machine.start();
      const load = new Load(generator(seed));

      await load.runInto(gateway, 30, async () => {
        writeFileSync(`${machine.path}.read-only`, "");
        await assertRefuses(gateway);
      });
      assert.equal((await call(gateway, "GET", "/events?match=*&after=0&limit=1000")).status, 200);
      rmSync(`${machine.path}.read-only`);

      await readiness(gateway, 200);
      await load.finish(gateway);
      await assertWhole(machine.store);
    }));

  const boundByRights = process.getuid() === 0 ? ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"] : ["env"];

  test("by its rights goes on through the files that are open", { skip: needsRight(...boundByRights, "true") }, () =>
    withMachine("rights", async (machine) => {
      const gateway = await startOn(machine, machine.path, { before: boundByRights, shell: ":;" });
      const load = new Load(generator(seed));
      const setMode = async (mode) => {
        for (const suffix of ["", "-wal", "-shm"]) chmodSync(machine.path + suffix, mode);
      };

      assert.ifError(await load.runInto(gateway, 20, () => setMode(0o444)));
      await load.finish(gateway);
      await gateway.stop();

      await setMode(0o644).catch((error) => assert.equal(error.code, "ENOENT")); // The stop may have removed the log.
      await load.finish(await startOn(machine, machine.path));
      await assertWhole(machine.store);
    }),
  );
});
