// engines: sqlite
// builds: release
// load: long
//
// How `./dev` fits another machine: its number of jobs, and the packages that `./dev setup --build` chooses on another distribution.

import assert from "node:assert/strict";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../support/process.mjs";
import { needsMount, needsRight } from "../support/tools.mjs";

const here = fileURLToPath(new URL(".", import.meta.url));
const machine = join(here, "another_machine.sh");

async function setUpAfter(t, preparation) {
  const directory = await mkdtemp(join(tmpdir(), "streamld-setup-"));
  t.after(() => rm(directory, { recursive: true }));
  await copyFile(join(here, "../../dev"), join(directory, "dev"));
  return run(machine, [directory, "bash", "-ec", `${preparation}; /srv/dev setup --build`]);
}

describe("./dev", { skip: needsMount() }, () => {
  for (const [limit, expected] of [
    ["max", "16 152"],
    [4e9, "2 19"],
    [1e9, "1 19"],
  ])
    it(`chooses ${expected.replace(" ", " compilers and ")} test slots for 16 cores, 64 GB and the limit ${limit}`, async () => {
      const script = `mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; echo ${limit} >memory.max
        echo 'MemTotal: 64000000 kB' >meminfo; mount --bind meminfo /proc/meminfo
        unset CMAKE_BUILD_PARALLEL_LEVEL; export OMP_NUM_THREADS=16; source "$0" help >/dev/null; echo $CMAKE_BUILD_PARALLEL_LEVEL $test_slots`;

      assert.equal((await run("unshare", ["--mount", "bash", "-c", script, join(here, "../../dev")])).stdout.trim(), expected);
    });
});

describe("./dev setup --build", { skip: needsRight(machine, "/srv", "true") }, () => {
  for (const [id, debianVersion, boost] of [
    ["debian", "12.11", "libboost-json1.81-dev"],
    ["debian", "13.1", "libboost-json-dev"],
    ["ubuntu", "trixie/sid", "libboost-json-dev"],
  ]) {
    it(`asks apt for ${boost} on ${id} ${debianVersion}`, async (t) => {
      const withoutPackages = "ln -sf /bin/false /usr/bin/apt-get; ln -sf /bin/false /usr/bin/dpkg-query";

      const { code, stderr } = await setUpAfter(t, `echo ID=${id} >/etc/os-release; echo ${debianVersion} >/etc/debian_version; ${withoutPackages}`);

      assert.equal(code, 1);
      assert.deepEqual(stderr.match(/libboost-json\S*/g), [boost]);
    });
  }

  it("lists what is missing or too old on a distribution without apt", async (t) => {
    const oldBoost = "echo '#define BOOST_VERSION 107400' >/usr/include/boost/version.hpp";

    const { code, stderr } = await setUpAfter(t, `rm /etc/debian_version /usr/lib/*/pkgconfig/{re2,liburing}.pc; ${oldBoost}`);

    assert.equal(code, 1);
    assert.deepEqual(stderr.match(/(?<=^ {2}- )\w+/gm), ["Boost", "liburing", "re2"]);
  });
});
