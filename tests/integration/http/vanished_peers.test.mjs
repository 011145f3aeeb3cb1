// engines: sqlite
// builds: broad asan
// tools: iproute
// load: idle
//
// Clients whose network goes without a word: no end of the connection, no reset, nothing. They live in a network of their
// own, whose cable is pulled. It needs the minute that it is about.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../../support/gateway.mjs";
import { parseMetrics, sum } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { needsRight } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const skip = needsRight("unshare", "--net", "ip", "link", "add", "near", "type", "veth", "peer", "name", "far");

// The gateway's own network, and beside it the clients', which lasts as long as a process in it.
const twoNetworks = `
  unshare --net sleep 300 >/dev/null 2>&1 & echo $! >"$STREAMLD_DIR/far";
  until [ "$(readlink /proc/$!/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done;
  ip link set lo up; ip link add near type veth peer name far netns $!; ip addr add 10.77.0.1/24 dev near; ip link set near up;
  nsenter --net=/proc/$!/ns/net sh -c 'ip addr add 10.77.0.2/24 dev far; ip link set far up';`;

const get = (path, headers) => `GET ${path} HTTP/1.1\r\nHost: 10.77.0.1\r\n${headers}\r\n`;
const eventStream = "Accept: text/event-stream\r\n";
const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
const requests = [
  get("/healthz", ""),
  get("/streams/idle/events", eventStream),
  get("/streams/busy/events", eventStream),
  get("/replication?stream=idle", upgrade),
  get("/replication?stream=busy", upgrade),
];
const connectAll = `
  const [requests] = process.argv.slice(1).map(JSON.parse);
  for (const request of requests) require("net").connect(8080, "10.77.0.1", function () { this.write(request); this.resume(); });`;

test("they are let go within a minute, idle or not", { skip }, async (t) => {
  const gateway = await startGateway(t, {
    before: ["unshare", "--net"],
    shell: twoNetworks,
    args: ["--listen", "10.77.0.1:8080", "--insecure-open"],
  });
  const far = Number(await readFile(join(gateway.dir, "far"), "utf8"));
  t.after(() => process.kill(far, "SIGKILL"));
  const inNetworkOf = (pid, ...command) => ["nsenter", [`--net=/proc/${pid}/ns/net`, ...command]];
  const curl = async (path, ...options) => (await run(...inNetworkOf(gateway.pid, "curl", "-sS", ...options, `http://10.77.0.1:8080${path}`))).stdout;
  const figures = async () => {
    const metrics = parseMetrics(await curl("/metrics"));
    return { readers: sum(metrics, "streamld_readers"), connections: sum(metrics, "streamld_connections") };
  };

  const clients = spawn(...inNetworkOf(far, "node", "-e", connectAll, JSON.stringify(requests)));
  t.after(() => clients.kill("SIGKILL"));
  await until(async () => (await figures()).readers === 4, "they read");
  await run(...inNetworkOf(far, "ip", "link", "set", "far", "down"));
  const begun = Date.now();
  let seconds = 0; // For so long one was surely kept, however late the answers come.
  await until(
    async () => {
      await pause(500); // The pace of the busy stream.
      await curl("/streams/busy/events", "--json", "1");
      const asked = Date.now();
      const areGone = (await figures()).connections === 1; // The one that asks.
      if (!areGone) seconds = (asked - begun) / 1000;
      return areGone;
    },
    "they are let go",
    120,
  );

  t.diagnostic(`the last was still there after ${seconds.toFixed(1)} s`);
  assert.ok(seconds < 60, `${seconds}`);
});
