// engines: sqlite
// builds: release
//
// Another program fills the disk, and the gateway is killed or started meanwhile. The disk is a tmpfs in a mount namespace of its own.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { Gateway, program } from "../support/gateway.mjs";
import { at, call } from "../support/http.mjs";
import { run } from "../support/process.mjs";
import { generator, seed } from "../support/random.mjs";
import { needsRight } from "../support/tools.mjs";
import { until, within } from "../support/wait.mjs";
import { Author } from "./support/author.mjs";
import { Load } from "./support/load.mjs";
import { withMachine } from "./support/machine.mjs";
import { publish } from "./support/steps.mjs";

const disk_bytes = 16 << 20;

/** Over the machine's folder. The namespace ends with `cat`, and that with us. */
async function mountSmallDisk(t, machine) {
  const script = `mount -t tmpfs -o size=${disk_bytes} none "$0" && echo mounted && exec cat`;
  const keeper = spawn("unshare", ["--mount", "--propagation", "private", "sh", "-c", script, machine.dir], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => keeper.kill());
  await within(once(keeper.stdout, "data"), "the small file system");
  const inside = ["--mount", "--wd", "--target", `${keeper.pid}`];
  const ballast = `/proc/${keeper.pid}/root${machine.dir}/ballast`;
  return {
    fill: () => assert.throws(() => appendFileSync(ballast, Buffer.alloc(disk_bytes + 1)), { code: "ENOSPC" }),
    makeRoom: () => rmSync(ballast),
    /** This frees no space, and makes the gateway try to replace the marker. */
    damageMarker: () => writeFileSync(`/proc/${keeper.pid}/root${machine.path}-seen`, Buffer.alloc(512), { flag: "r+" }),
    start() {
      machine.gateway = new Gateway({ dir: machine.dir, before: ["nsenter", ...inside], shell: ":;" });
      return machine.gateway.start();
    },
    async assertWhole() {
      const { code, stdout, stderr } = await run("nsenter", [...inside, program, "verify", machine.path]);
      assert.equal(code, 0, stdout + stderr);
    },
  };
}

describe("a full disk", { skip: needsRight("unshare", "--mount", "mount", "-t", "tmpfs", "none", "/mnt") }, () => {
  test("a gateway that is killed there starts again, is read, and goes on when there is room", (t) =>
    withMachine("killed", async (machine) => {
      const disk = await mountSmallDisk(t, machine);
      const load = new Load(generator(seed));
      const first = await disk.start();
      await load.runInto(first, 30, async () => {
        disk.fill();
        const body = JSON.stringify("x".repeat(500_000));
        await until(async () => (await call(first, "POST", at("probe", "/events"), { body })).status === 503, "a refusal");
        await first.kill9();
      });
      disk.fill(); // What the gateway had held back.

      const second = await disk.start();
      assert.equal((await call(second, "GET", "/events?match=*&after=0&limit=1000")).status, 200);
      disk.makeRoom();

      await load.finish(second);
      await disk.assertWhole();
    }));

  test("a gateway that cannot write its restore marker there keeps the epochs", (t) =>
    withMachine("marker", async (machine) => {
      const disk = await mountSmallDisk(t, machine);
      const author = new Author("s");
      const gateway = await disk.start();
      await author.take(gateway, publish());

      await until(() => {
        disk.fill(); // The gateway can free some space.
        disk.damageMarker();
        return /cannot write the restore marker/.test(gateway.stderr);
      }, "a warning");
      await gateway.kill9();
      disk.makeRoom();

      await author.audit(await disk.start());
      author.leave();
    }));

  test("a first start says so, and leaves nothing in the way of the next", (t) =>
    withMachine("first start", async (machine) => {
      const disk = await mountSmallDisk(t, machine);
      disk.fill();

      await assert.rejects(disk.start(), /"code":1.*no space/s);

      disk.makeRoom();
      await new Load(generator(seed)).finish(await disk.start());
      await disk.assertWhole();
    }));
});
