// engines: sqlite
// builds: release
// extended: sqlite
// tools: debian git iproute proxies
// load: long
//
// The Debian package, as an operator uses it: on a machine without the checkout.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { program } from "../support/gateway.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { baseline } from "../support/releases.mjs";
import { runOk } from "../support/run.mjs";
import { needsCommand, needsRight } from "../support/tools.mjs";

const here = fileURLToPath(new URL(".", import.meta.url));
const machine = join(here, "another_machine.sh");

describe("the Debian package", () => {
  let folder;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "streamld-package-"));
    const build = dirname(program);
    // Not by CMake, which might build the program anew below the tests beside this one.
    await runOk(join(here, "../../gateway/package/debian/make_documents"), program, "1.0", join(build, "package"));
    for (const [name, version] of [
      ["old", "1.0"],
      ["new", "1.1"],
    ]) {
      const setting = `CPACK_DEBIAN_PACKAGE_VERSION=${version}`;
      await runOk("cpack", "--config", join(build, "CPackConfig.cmake"), "-B", join(folder, "made"), "-D", setting);
      const [made] = (await readdir(join(folder, "made"))).filter((file) => file.includes(`_${version}_`));
      await mkdir(join(folder, name));
      await copyFile(join(folder, "made", made), join(folder, name, made));
    }
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it("keeps the events when it is upgraded, put back, removed and purged", { skip: needsRight(machine, "/srv", "true") }, async () => {
    for (const file of ["use_package.sh", "systemctl"]) await copyFile(join(here, file), join(folder, file));
    await writeFile(join(folder, "install"), namedBlock("docs/operations/install.md", "install"));
    for (const name of ["upgrade", "go-back"]) await writeFile(join(folder, name), namedBlock("docs/operations/upgrade.md", name));

    const { events } = JSON.parse(await runOk(machine, folder, "/srv/use_package.sh"));

    assert.deepEqual(
      events.map(({ payload }) => payload),
      ["installed", "by SQL", "restarted", "upgraded", "gone back", "installed again"],
    );
  });

  /** Runs a function of require_tokens.sh, and returns the lines that it prints. */
  async function factsOf(scenario) {
    for (const file of ["require_tokens.sh", "systemctl"]) await copyFile(join(here, file), join(folder, file));
    await writeFile(join(folder, "token"), namedBlock("docs/operations/install.md", "token"));
    await writeFile(join(folder, "require-tokens"), namedBlock("docs/operations/upgrade.md", "require-tokens"));
    return (await runOk(machine, folder, "/srv/require_tokens.sh", scenario)).trim().split("\n");
  }

  it("requires a generated token in a new installation, and says where it is", { skip: needsRight(machine, "/srv", "true") }, async () => {
    assert.deepEqual(await factsOf("install_anew"), [
      "after an interrupted installation: token, 401",
      "admin.token root:root 600",
      "streamld.conf root:streamld 640",
      "tokens root:streamld 640",
      ...["streams", "doctor"].map((command) => `${command} advises: --token-file /etc/streamld/admin.token`),
      "upgrade with the tokens in a drop-in: restarted, 401",
      "after a purge: token, 401",
      "the purged token: 401",
    ]);
  });

  const lacksHistory = needsRight("git", "-C", here, "cat-file", "-e", baseline);
  it("leaves the open service of 0.4.0 open, and says so", { skip: needsRight(machine, "/srv", "true") || lacksHistory }, async () => {
    await runOk("bash", "-c", `${here}/make_earlier_package ${baseline} ${folder}/old/*.deb ${folder}/earlier.deb`);

    assert.deepEqual(await factsOf("upgrade_open_service"), [
      "upgrade: open, restarted, 200",
      "next upgrade: open, restarted, 200",
      "removed and installed again: open, 200",
      "the config file is unchanged, and the store has mode 664",
      "refused settings: warning, 200",
      "with tokens: 401",
    ]);
  });

  // This takes up to a minute of real time, because it waits for cron.
  it("serves a public status page by the production guide, and restores it", { skip: needsRight(machine, "/srv", "true") }, async () => {
    const guide = "docs/operations/production.md";
    const save = (name, text) => writeFile(join(folder, "production", name), text);
    await mkdir(join(folder, "production"));
    for (const file of ["go_to_production.sh", "systemctl"]) await copyFile(join(here, file), join(folder, file));
    for (const name of ["install", "configure", "login", "certificate", "nginx", "backup", "restore", "adopt"])
      await save(name, namedBlock(guide, name));
    for (const name of ["check", "access", "schedule", "site", "retire"]) await save(name, namedBlock("docs/guides/status-page.md", name));
    await save("doctor", `${namedBlock(guide, "doctor").trim()} --ca /etc/ssl/streamld/fullchain.pem`);

    const facts = await runOk(machine, folder, "/srv/go_to_production.sh");

    assert.deepEqual(facts.trim().split("\n"), [
      "a visitor before the gateway is configured: 401",
      "front page before the status page: streamld",
      "the application publishes: 201",
      "north reads orders.north: 200 https://app.example",
      "south reads orders.north: 403 https://app.example",
      ...["Service status", "streamld", "Service status"].map((title) => `title: ${title}`),
      "certbot: proof",
      'retired: "deleted":true',
      "visitor publishes: 401",
      "visitor reads another stream: 401",
      "metrics for a user: 403",
      "metrics for a visitor: 401",
      "metrics for the operator: 200",
      'rule: "age":2678400',
      'notes: "before the backup" "after the restore"',
      "restore from a directory of root: Permission denied",
      'notes on a new server: "before the backup"',
      "SSE while stopped: 200 https://app.example",
      "publish while stopped: 502",
    ]);
    assert.ok((await readFile(join(here, "../..", guide), "utf8")).split(/\s+/).length <= 1000, "the guide has at most 1,000 words");
  });

  it("explains every command and setting, and has no others in its file", async () => {
    const manual = gunzipSync(await readFile(join(dirname(program), "package/streamld.1.gz"))).toString();
    const explained = new Set(manual.replaceAll("\\-", "-").match(/(?<=^\\fB)(--)?[a-z-]+/gm));
    const named = async (...words) => (await runOk(program, ...words, "--help")).match(/(?<=^ {2})(?!streamld)(--)?[a-z-]+/gm);
    const settings = await readFile(join(here, "../../gateway/package/debian/streamld.conf"), "utf8");
    const inFile = settings.match(/(?<=^#?)[a-z-]+(?= = )/gm).map((name) => `--${name}`);

    const all = [...(await named()), ...(await named("serve")), ...inFile];

    assert.deepEqual(
      all.filter((name) => !explained.has(name)),
      [],
    );
    assert.ok(all.length > 30);
  });

  it("ships the manual, and its links lead to files in the package", async () => {
    const unpacked = join(folder, "unpacked");
    await runOk("bash", "-c", `dpkg-deb --extract ${folder}/old/*.deb ${unpacked}`);
    const manual = join(unpacked, "usr/share/doc/streamld");
    const filesIn = async (directory) => (await runOk("find", directory, "-type", "f", "-printf", "%P\\n")).trim().split("\n").sort();
    assert.deepEqual(await filesIn(join(manual, "docs")), await filesIn(join(here, "../../docs")));

    const links = [];
    for (const page of (await filesIn(manual)).filter((name) => name.endsWith(".md"))) {
      const prose = (await readFile(join(manual, page), "utf8")).replace(/^ *```[\s\S]*?^ *```$|`[^`\n]*`/gm, "");
      for (const [, target] of prose.matchAll(/\]\((?![a-z]+:)([^)#\s]+)/g)) links.push(join(dirname(page), target));
    }

    assert.deepEqual(
      links.filter((link) => !existsSync(join(manual, link))),
      [],
    );
    for (const link of ["docs/reference/settings.md", "tests/examples/job.sh"]) assert.ok(links.includes(link), link);
    assert.ok(existsSync(join(manual, "tests/examples/react/src/Chat.tsx")));
  });

  it("keeps the service's runtime directory across a restart", async () => {
    assert.match(await readFile(join(here, "../../gateway/package/debian/streamld.service"), "utf8"), /^RuntimeDirectoryPreserve=yes$/m);
  });

  it("has no fault that lintian knows", { skip: needsCommand("lintian", "--version") }, async () => {
    await runOk("bash", "-c", `lintian --fail-on error,warning ${folder}/old/*.deb`);
  });
});
