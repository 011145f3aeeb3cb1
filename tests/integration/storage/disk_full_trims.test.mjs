// engines: sqlite
// builds: broad asan release
// extended: asan
// load: light
//
// However a SQLite store's disk has filled up, a trim succeeds, and publishing resumes in the space that it frees.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { Gateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { SqliteSession } from "../../support/process.mjs";
import { needsMount } from "../../support/tools.mjs";
import { until, within } from "../../support/wait.mjs";

/** Starts a gateway on a small file system that outlives its restarts. `enter` is a command prefix that runs a program there. */
async function startOnSmallDisk(t) {
  const dir = mkdtempSync(join(tmpdir(), "streamld-disk-"));
  const mount = 'mount -t tmpfs -o size=80m none "$0" && echo mounted && exec cat';
  const keeper = spawn("unshare", ["--mount", "--propagation", "private", "sh", "-c", mount, dir], { stdio: ["pipe", "pipe", "inherit"] });
  const enter = ["nsenter", "--mount", "--target", `${keeper.pid}`];
  const gateway = new Gateway({ dir, under: enter });
  t.after(async () => {
    await gateway.discard().finally(() => keeper.kill());
    rmSync(dir, { recursive: true });
  });
  await within(once(keeper.stdout, "data"), "the small file system");
  await gateway.start();
  return { gateway, enter, inside: `/proc/${keeper.pid}/root${dir}` };
}

const body = JSON.stringify("p".repeat(200_000));
const isAccepted = async (gateway) => (await call(gateway, "POST", at("disk", "/events"), { body })).status === 201;

async function publishUntilFull(gateway) {
  for (let count = 0; await isAccepted(gateway); count += 1) assert.ok(count < 1000, "the disk fills up");
}

async function assertTrimHelps(gateway, afterTrim = async () => {}) {
  const { head } = (await call(gateway, "GET", at("disk"))).json;
  // A trim can be the first write that finds the disk full, and then gets 503.
  const trimmed = await until(async () => {
    const response = await call(gateway, "DELETE", at("disk", `/events?through=${head}`));
    return response.status !== 503 && response;
  }, "a trim on the full disk");

  assert.equal(trimmed.status, 200, trimmed.text);
  assert.equal(trimmed.json.removed, head);
  await afterTrim();
  await until(() => isAccepted(gateway), "a publish after the trim");
}

describe("a trim on a full disk", { skip: needsMount() }, () => {
  test("works after publishers have filled the disk", async (t) => {
    const { gateway } = await startOnSmallDisk(t);

    await publishUntilFull(gateway);

    await assertTrimHelps(gateway);
  });

  for (const [end, restarts] of [
    ["stop", 3],
    ["stop", 8],
    ["kill9", 8],
  ])
    test(`works after ${restarts} restarts with ${end}`, async (t) => {
      const { gateway } = await startOnSmallDisk(t);
      await publishUntilFull(gateway);

      for (let count = 0; count < restarts; count += 1) {
        await gateway[end]();
        await gateway.start();
        await publishUntilFull(gateway);
      }

      await assertTrimHelps(gateway);
    });

  test("works after another program has filled the disk of an idle gateway", async (t) => {
    const { gateway, inside } = await startOnSmallDisk(t);
    for (let count = 0; count < 100; count += 1) assert.ok(await isAccepted(gateway));
    await gateway.stop(); // This deletes the log, so the next write needs space.
    await gateway.start();

    assert.throws(() => appendFileSync(join(inside, "ballast"), Buffer.alloc(80 << 20)), { code: "ENOSPC" });

    await assertTrimHelps(gateway);
  });

  test("does not let the erasure of its events take the space that a delayed checkpoint needs", async (t) => {
    const { gateway, enter } = await startOnSmallDisk(t);
    for (let count = 0; count < 150; count += 1) assert.ok(await isAccepted(gateway));
    const reader = new SqliteSession(gateway.path, enter);
    t.after(() => reader.kill9());
    await reader.run("BEGIN; SELECT count(*) FROM sqlite_master;");
    await publishUntilFull(gateway);

    await assertTrimHelps(gateway, async () => {
      // This takes real time, because nothing shows that the gateway has decided not to erase.
      const start = Date.now();
      await until(() => Date.now() - start > 5000, "an attempt to erase");
      await reader.run("COMMIT;");
    });
  });

  test("works after a long read has kept the log from being copied", async (t) => {
    const { gateway, enter } = await startOnSmallDisk(t);
    const reader = new SqliteSession(gateway.path, enter);
    t.after(() => reader.kill9());
    await reader.run("BEGIN; SELECT count(*) FROM sqlite_master;");

    await publishUntilFull(gateway);
    await reader.run("COMMIT;");

    await assertTrimHelps(gateway);
  });
});
