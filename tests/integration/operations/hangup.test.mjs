// engines: sqlite
// builds: broad asan
//
// SIGHUP, by which the operator has settings and credentials reloaded.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { makeCertificate } from "../../support/certificate.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

const token = "3f9a0c27d1e84b56";

async function tokenFile(t) {
  const folder = await mkdtemp(join(tmpdir(), "streamld-it-"));
  t.after(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, "tokens");
  await writeFile(path, `${token} {}\n`);
  return path;
}

test("each SIGHUP reads the files anew, and a fault leaves it running", async (t) => {
  const path = await tokenFile(t);
  const gateway = await startGateway(t, { args: ["--tokens", path] });
  const lines = (what) => gateway.stderr.split("\n").filter((line) => line.includes(what)).length;

  for (const times of [1, 2]) {
    gateway.signal("SIGHUP");
    await until(() => lines("credentials reloaded") === times, `${times} readings`);
  }
  await writeFile(path, `${token} {}\n${token} {}\n`);
  gateway.signal("SIGHUP");
  await until(() => lines("cannot reload the credentials") === 1, "the fault");

  assert.match(gateway.stderr, /line 2: this token already appears on an earlier line/);
  assert.ok(!gateway.stderr.includes(token));
  assert.equal((await fetch(`${gateway.base}/healthz`)).status, 200);
});

test("settings are read anew, and a fault changes nothing but the metrics", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "streamld-it-"));
  t.after(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, "streamld.conf");
  await writeFile(path, "max-payload = 100\n");
  const gateway = await startGateway(t, { args: ["--config", path] });
  const post = () => fetch(`${gateway.base}/streams/s/events`, { method: "POST", body: JSON.stringify("x".repeat(200)) });
  const reload = async (text, line, isGood) => {
    await writeFile(path, text);
    const told = gateway.stderr.length;
    gateway.signal("SIGHUP");
    await until(() => gateway.stderr.slice(told).includes(line), line);
    const metric = `streamld_config_last_reload_successful ${isGood}`;
    await until(async () => (await (await fetch(`${gateway.base}/metrics`)).text()).includes(metric), metric);
  };
  assert.equal((await post()).status, 413);

  await reload("max-payload = 1000\nshards = 3\n", "need a restart settings=shards", 1);
  assert.equal((await post()).status, 201);
  const { certificate, key } = await makeCertificate(folder);
  const tls = `tls-certificate = ${certificate}\ntls-key = ${key}\n`;
  await reload(`max-payload = 1000\n${tls}`, "need a restart settings=tls-certificate,tls-key", 1);
  await reload("max-payload = 100\nheartbeet = 1s\n", "streamld.conf:2: heartbeet", 0);
  assert.equal((await post()).status, 201);
  await reload("max-payload = 100\n", "settings reloaded", 1);
  assert.equal((await post()).status, 413);
});

test("a hundred SIGHUPs under load drop nobody", async (t) => {
  const gateway = await startGateway(t);
  const readers = await Promise.all(Array.from({ length: 20 }, () => openSse(gateway, "/streams/s/events?after=0")));
  const lines = () => gateway.stderr.split("\n").filter((line) => line.includes("settings reloaded")).length;

  const times = 100;
  for (let i = 1; i <= times; i += 1) {
    gateway.signal("SIGHUP");
    await publish(gateway, "s", { n: i });
    await until(() => lines() >= i, `reload ${i}`);
  }

  for (const reader of readers) {
    for (let n = 1; n <= times; n += 1) assert.equal((await reader.message()).frame.cursor, n);
    reader.close();
  }
});

test("a file that is not sound is told by check and keeps serve from starting", async () => {
  for (const command of ["check", "serve"]) {
    const end = await runToEnd([command, "--tokens", "/nowhere/tokens"]);

    assert.equal(end.code, 2);
    assert.match(end.stderr, /--tokens \/nowhere\/tokens: No such file/);
  }
});
