// engines: sqlite
// builds: broad release
//
// The files that streamld creates give other users of the machine no access.

import assert from "node:assert/strict";
import { chmodSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { umask } from "node:process";
import { test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { command, exportOf } from "../../support/transfer.mjs";

umask(0o022);

const modeOf = (path) => (statSync(path).mode & 0o777).toString(8);
const modesOfStore = (path) => ["", "-wal", "-shm"].map((suffix) => modeOf(path + suffix));

test("a new store is private, also if a symbolic link or an import creates it", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "salaries", 1);
  assert.deepEqual(modesOfStore(gateway.path), ["640", "640", "640"]);
  assert.equal(modeOf(`${gateway.path}-seen`), "640");

  const directory = dirname(operatorFile("", t));
  symlinkSync("target.db", join(directory, "link.db"));
  const exported = await exportOf(gateway.store);
  for (const name of ["imported.db", "link.db"]) {
    await command(["import", `sqlite:${join(directory, name)}`], exported);
    assert.equal(modeOf(join(directory, name)), "640", name);
  }
});

test("an existing store keeps its mode, but its copies are private", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  chmodSync(gateway.path, 0o664);
  await gateway.start();
  await publish(gateway, "salaries", 1);
  assert.deepEqual(modesOfStore(gateway.path), ["664", "664", "664"]);
  const [backup, restored] = ["backup.db", "restored.db"].map((name) => join(gateway.dir, name));

  await command(["backup", gateway.store, backup]);
  assert.equal(modeOf(backup), "660");

  chmodSync(backup, 0o644);
  await command(["restore", `sqlite:${restored}`, backup]);
  assert.equal(modeOf(restored), "640");

  await command(["restore", gateway.store, backup]);
  assert.equal(modeOf(gateway.path), "664");
  const kept = readdirSync(gateway.dir).filter((name) => name.includes("before-restore"));
  assert.deepEqual(
    kept.map((name) => modeOf(join(gateway.dir, name))),
    ["660"],
  );
});
