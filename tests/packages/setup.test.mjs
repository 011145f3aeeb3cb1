// engines: sqlite
// builds: release
// load: long
//
// The packages that `./dev setup --build` chooses, on a copy of this machine that claims to be another distribution.

import assert from "node:assert/strict";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../support/process.mjs";
import { needsRight } from "../support/tools.mjs";

const here = fileURLToPath(new URL(".", import.meta.url));
const machine = join(here, "another_machine.sh");

async function setUpAfter(t, preparation) {
  const directory = await mkdtemp(join(tmpdir(), "streamld-setup-"));
  t.after(() => rm(directory, { recursive: true }));
  await copyFile(join(here, "../../dev"), join(directory, "dev"));
  return run(machine, [directory, "bash", "-ec", `${preparation}; /srv/dev setup --build`]);
}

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
