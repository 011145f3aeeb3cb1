// The contents of the files in build/dist, and the container image in Podman.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { call, publish } from "../support/http.mjs";
import { freePort } from "../support/port.mjs";
import { runOk } from "../support/run.mjs";
import { until } from "../support/wait.mjs";
import { dist, download, temporaryDirectory, unpack } from "./support/downloads.mjs";

test("the checksums cover all seven files", async () => {
  const report = await runOk("env", "-C", dist, "sha256sum", "--check", "--strict", "SHA256SUMS");

  assert.equal(report.match(/: OK$/gm).length, 7);
});

for (const [architecture, emulator] of [
  ["amd64", "env"],
  ["arm64", "qemu-aarch64"],
]) {
  test(`the ${architecture} executable is static, and each library that it lists has a notice`, async (t) => {
    const directory = await unpack(t, architecture);
    const program = join(directory, "streamld");
    assert.doesNotMatch(await runOk("readelf", "--program-headers", "--dynamic", program), /INTERP|NEEDED/);

    const [, sqlite, ...lines] = (await runOk(emulator, program, "--version")).trim().split("\n");
    const libraries = Object.fromEntries(lines.map((line) => line.split(" ")));
    const notices = await readFile(join(directory, "NOTICES"), "utf8");

    assert.match(sqlite, /^SQLite 3\./);
    for (const name of ["glibc", "libcurl", "libpq", "OpenSSL"]) assert.match(libraries[name], /^\d+\./, name);
    for (const [name, version] of Object.entries(libraries)) {
      const heading = notices.split("\n").find((line) => line.startsWith(`======== ${name} `));
      assert.ok(heading.endsWith(` ${version})`), heading);
    }
  });

  test(`the ${architecture} image contains only the executable, certificates, a user and notices`, async (t) => {
    const directory = await temporaryDirectory(t);
    const image = download(`image-${architecture}.tar`);
    assert.equal(JSON.parse(await runOk("skopeo", "inspect", `docker-archive:${image}`)).Architecture, architecture);

    await runOk("skopeo", "copy", `docker-archive:${image}`, `dir:${directory}`);
    const { layers } = JSON.parse(await readFile(join(directory, "manifest.json")));
    const names = (await runOk("tar", "-tf", join(directory, layers[0].digest.split(":")[1]))).trim().split("\n");

    assert.equal(layers.length, 1);
    assert.deepEqual(
      names.filter((name) => !name.endsWith("/")),
      ["NOTICES", "etc/group", "etc/passwd", "etc/ssl/certs/ca-certificates.crt", "usr/bin/streamld"],
    );
  });
}

test("the image runs as a read-only container without root, and keeps its events in a volume", async (t) => {
  const directory = await temporaryDirectory(t);
  const storage = ["--root", join(directory, "storage"), "--runroot", join(directory, "run"), "--storage-driver=vfs"];
  const podman = (...args) => runOk("podman", ...storage, "--cgroup-manager=cgroupfs", "--events-backend=none", "--runtime=runc", ...args);
  const image = /Loaded image: (\S+)/.exec(await podman("load", "--input", download("image-amd64.tar")))[1];
  const gateway = { port: await freePort() };
  const options = [
    "--network=host",
    "--ulimit=nofile=1024",
    "--ulimit=nproc=1024",
    "--pull=never",
    "--read-only",
    "--cap-drop=all",
    "--volume=events:/data",
  ];

  await podman("run", "--detach", "--name=gateway", ...options, `--env=STREAMLD_LISTEN=127.0.0.1:${gateway.port}`, image);
  try {
    await until(() => call(gateway, "GET", "/readyz").catch(() => false), "the container listens");
    await publish(gateway, "demo", '"in a container"');
    await podman("healthcheck", "run", "gateway");
    const status = await readFile(`/proc/${(await podman("inspect", "--format={{.State.Pid}}", "gateway")).trim()}/status`, "utf8");
    assert.match(status, /^Uid:\s+10001\s/m);
    await podman("stop", "gateway");
    assert.equal(await podman("wait", "gateway"), "0\n");
  } finally {
    await podman("rm", "--force", "gateway");
  }

  const read = ["read", "demo", "--store", "sqlite:streamld.db", "--format", "payload"];
  assert.equal(await podman("run", "--rm", ...options, "--read-only-tmpfs=false", image, ...read), '"in a container"\n');
});

test("the npm package installs and imports", async (t) => {
  const directory = await temporaryDirectory(t);
  await writeFile(join(directory, "package.json"), "{}");

  await runOk("npm", "install", "--prefix", directory, "--offline", "--no-audit", download(".tgz"));

  const script = 'import("@streamld/client").then((client) => console.log(Object.keys(client).join(" ")))';
  assert.match(await runOk("env", "-C", directory, "node", "--eval", script), /createClient/);
});
