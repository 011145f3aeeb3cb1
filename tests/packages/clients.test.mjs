// engines: sqlite
// builds: release
// tools: fastapi git
// load: long
//
// npm and pip install the clients from a git URL, and replace the packages of the previous release.

import assert from "node:assert/strict";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { program, startGateway } from "../support/gateway.mjs";
import { baseline } from "../support/releases.mjs";
import { runOk } from "../support/run.mjs";
import { needsRight } from "../support/tools.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));

describe("from a git URL,", { skip: needsRight("git", "-C", root, "cat-file", "-e", baseline) }, () => {
  let folder;
  let version;
  const shell = async (script) => (await runOk("env", "-C", folder, "bash", "-ec", script)).trim();

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "streamld-clients-"));
    version = (await runOk(program, "version")).split(/\s/)[1];
    // A new repository includes uncommitted changes, and is quick to clone.
    await shell(`git init repository; cd repository; git --work-tree='${root}' add .gitignore CHANGELOG.md package.json web
      git -c user.name=Test -c user.email=test@example.org commit --no-gpg-sign -m Test`);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  test("npm installs every module with its types, also in production", async (t) => {
    const readme = await readFile(join(root, "web/client/README.md"), "utf8");
    const [install, example, output] = [...readme.matchAll(/```\w+\n(.*?)```/gs)].map((match) => match[1]);
    await shell(
      `echo {} >package.json; export NODE_ENV=production npm_config_audit=false; ${install.replace("/path/to/streamld", "$PWD/repository")}`,
    );

    assert.equal(await shell(`node --print 'require("@streamld/client/package.json").version'`), version);
    const { exports } = JSON.parse(await readFile(join(root, "web/client/package.json"), "utf8"));
    for (const path of Object.keys(exports)) await shell(`node --eval 'require.resolve("${join("@streamld/client", path)}")'`);

    const gateway = await startGateway(t);
    await writeFile(join(folder, "example.mjs"), `import "@streamld/client/chart";\n${example.replace("http://127.0.0.1:8080", gateway.base)}`);
    assert.equal(await shell("node example.mjs"), output.trim());
    assert.match(await shell(`'${root}/web/node_modules/.bin/esbuild' --bundle --format=esm example.mjs`), /customElements\.define/);

    for (const name of ["typed.mts", "typed.cts"]) await cp(join(root, "tests/client/support/typed.ts"), join(folder, name));
    await shell(`'${root}/web/node_modules/.bin/tsc' --noEmit --strict --skipDefaultLibCheck --module nodenext --target es2022 typed.*ts`);
  });

  test("pip upgrades version 0.4.0 to the gateway's version", async () => {
    const pip = "env/bin/python -m pip";
    const upgrade = `${pip} install --upgrade --no-index --no-deps --no-build-isolation`;
    await shell(`/usr/bin/python3 -m venv --without-pip --system-site-packages env
      git -C '${root}' archive --prefix=previous/ ${baseline}:web/python | tar --extract; ${upgrade} ./previous`);

    const said = await shell(`${upgrade} "git+file://$PWD/repository#subdirectory=web/python"`);

    assert.ok(said.includes(`Successfully installed streamld-${version}`), said);
  });
});
