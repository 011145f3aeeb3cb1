// engines: sqlite
// builds: broad asan
//
// Where the gateway listens besides a port: Unix sockets, and sockets that systemd hands over.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { curl, run } from "../../support/process.mjs";
import { python } from "../../support/tools.mjs";
import { Inbox, until } from "../../support/wait.mjs";

const folder = mkdtempSync(join(tmpdir(), "streamld-it-"));
after(() => rmSync(folder, { recursive: true, force: true }));

const through = (path, ...args) => curl("--unix-socket", path, ...args);

test("a Unix socket serves beside a port, outlives a kill and goes at the end", async (t) => {
  const path = join(folder, "s.sock");
  const args = ["--listen", "127.0.0.1:0", "--listen", `unix:${path}`, "--socket-mode", "0600", "--shards", "2"];
  const gateway = await startGateway(t, { args });
  await until(() => gateway.stdout.includes(`\nlistening on unix:${path}\n`), "the socket is named");
  assert.equal(statSync(path).mode & 0o777, 0o600);
  await through(path, "--json", "1", "http://localhost/streams/a/events");
  assert.equal(JSON.parse(await curl(`${gateway.base}/streams/a`)).head, 1);

  const second = await run(process.env.STREAMLD_BIN, ["serve", "--listen", `unix:${path}`, "--store", `sqlite:${join(folder, "second.db")}`]);
  assert.equal(second.code, 1);
  assert.match(second.stderr, /cannot listen on unix:.*already in use/);

  await gateway.kill9();
  assert.ok(existsSync(path));
  await gateway.start();
  assert.equal(JSON.parse(await through(path, "http://localhost/streams/a")).head, 1);
  await gateway.stop();
  assert.ok(!existsSync(path));
});

// Opens a port and a Unix socket as systemd does, at 3 and 4, and becomes the command.
const activate = `
import os, socket, sys
tcp = socket.create_server(("127.0.0.1", 0)); unix = socket.socket(socket.AF_UNIX); unix.bind(sys.argv[1]); unix.listen()
saved = [os.dup(each.fileno()) for each in (tcp, unix)]
for at, each in enumerate(saved, 3): os.dup2(each, at)
os.environ.update(LISTEN_FDS="2", LISTEN_PID=str(os.getpid()))
os.execvp(sys.argv[2], sys.argv[2:])`;

// Prints what systemd is told.
const hear = `
import socket, sys
at = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); at.bind(sys.argv[1]); print("ready", flush=True)
while True: print(at.recv(4096).decode().replace("\\n", " "), flush=True)`;

test("systemd hands its sockets over, and hears how it goes", async (t) => {
  const told = spawn(python, ["-c", hear, join(folder, "notify")], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => told.kill("SIGKILL"));
  const lines = new Inbox();
  told.stdout.on("data", (bytes) => {
    for (const line of bytes.toString().trim().split("\n")) lines.push(line);
  });
  await lines.take((line) => line === "ready", "the listener");
  const path = join(folder, "handed.sock");

  const gateway = await startGateway(t, {
    before: [python, "-c", activate, path],
    shell: `export NOTIFY_SOCKET=${join(folder, "notify")};`,
  });

  await lines.take((line) => line.includes("READY=1"), "READY=1");
  for (const answer of [await curl(`${gateway.base}/healthz`), await through(path, "http://localhost/healthz")]) assert.equal(answer, "ok\n");
  gateway.signal("SIGHUP");
  await lines.take((line) => /RELOADING=1 MONOTONIC_USEC=\d+/.test(line), "RELOADING=1");
  await lines.take((line) => line.includes("READY=1"), "READY=1 again");
  await gateway.stop();
  await lines.take((line) => line.includes("STOPPING=1"), "STOPPING=1");
  assert.ok(existsSync(path), "the socket's file is systemd's");
});
