// engines: sqlite
// builds: broad asan
// http2: yes
//
// What a client hears that has reached a limit, and what the operator sees of it.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { SqliteSession } from "../../support/process.mjs";
import { httpVersion } from "../../support/protocol.mjs";
import { RawConnection, RawWebSocket } from "../../support/raw.mjs";
import { until } from "../../support/wait.mjs";

const fresh = { fresh: true };
const refused = (gateway, limit) => metric(gateway, "streamld_refused_total", { limit });
const publish = (gateway, options = {}) => call(gateway, "POST", at("s", "/events"), { body: "1", ...options });
/** So many at the same moment: a slow machine must not keep within a limit by its slowness. */
const publishAtOnce = async (gateway, count) => {
  const answers = await Promise.all(Array.from({ length: count }, () => publish(gateway)));
  return answers.map((answer) => answer.status);
};

describe("a limit that is reached", () => {
  test("connections of one address: 429, but for health checks, until one has ended", async (t) => {
    const gateway = await startGateway(t, { args: ["--max-connections-per-address", "2"] });
    const readers = [await RawWebSocket.open(gateway), await RawWebSocket.open(gateway)];

    const refusal = await call(gateway, "GET", "/streams", fresh);

    assertProblem(refusal, 429, "too-many-requests");
    assert.ok(Number(refusal.headers["retry-after"]) >= 1);
    assert.equal(refusal.headers.connection, httpVersion === 1 ? "close" : undefined);
    assert.equal((await call(gateway, "GET", "/healthz", fresh)).status, 200);
    assert.equal(await refused(gateway, "connections_per_address"), 1);
    await until(() => gateway.stderr.includes("refusing clients: --max-connections-per-address was reached"), "a line in the log");
    readers[0].destroy();
    await until(async () => (await call(gateway, "GET", "/streams", fresh)).status === 200, "there is room again");
    readers[1].destroy();
  });

  test("publishes a second: 429 over HTTP, an Error over WebSocket, and the next second is free", async (t) => {
    const gateway = await startGateway(t, { args: ["--publish-rate", "5"] });
    const statuses = await publishAtOnce(gateway, 40);
    const socket = await RawWebSocket.open(gateway);
    for (let i = 0; i < 40; i += 1) socket.send({ "@type": "Publish", stream: "s", payload: 1, ref: i });
    const error = await socket.message((message) => message["@type"] === "Error");
    socket.destroy();

    assert.ok(statuses.filter((status) => status === 201).length >= 5, statuses.join());
    assert.ok(statuses.includes(429), statuses.join());
    assert.equal(error.type, "too-many-requests");
    assert.ok((await refused(gateway, "publish_rate")) >= 2);
    await until(async () => (await publish(gateway)).status === 201, "its time has come");
  });

  test("subscriptions of one connection: an Error, and the others stay", async (t) => {
    const gateway = await startGateway(t, { args: ["--max-subscriptions", "2"] });
    const socket = await RawWebSocket.open(gateway);
    for (const stream of ["a", "b", "c"]) socket.send({ stream, ref: stream });

    const error = await socket.message((message) => message["@type"] === "Error");

    assert.equal(error.type, "too-many-requests");
    assert.equal(error.ref, "c");
    assert.equal(await refused(gateway, "subscriptions"), 1);
    await until(async () => (await metric(gateway, "streamld_readers", { transport: "websocket" })) === 2, "the two others read");
    socket.destroy();
  });

  test("publishes that wait for the store: 503 at once, and nothing was stored", async (t) => {
    const gateway = await startGateway(t, { args: ["--max-waiting-publishes", "1"] });
    await publish(gateway);
    const other = new SqliteSession(gateway.path);
    await other.run("BEGIN IMMEDIATE;");
    const waiting = Array.from({ length: 20 }, () => publish(gateway, fresh));
    const first = await Promise.race(waiting);
    await other.run("COMMIT;");
    await other.close();
    const answers = await Promise.all(waiting);

    assertProblem(first, 503, "store-unavailable");
    assert.ok(Number(first.headers["retry-after"]) >= 1);
    const stored = answers.filter((answer) => answer.status === 201).length;
    assert.ok(stored >= 1 && stored < 20, `${stored}`);
    assert.equal((await call(gateway, "GET", at("s"))).json.head, 1 + stored);
  });

  test("SIGHUP sets it anew, and whoever is there stays", async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "streamld-it-"));
    t.after(() => rm(folder, { recursive: true, force: true }));
    const path = join(folder, "streamld.conf");
    await writeFile(path, "publish-rate = 1\nmax-subscriptions = 1\n");
    const gateway = await startGateway(t, { args: ["--config", path] });
    const socket = await RawWebSocket.open(gateway, "/replication?stream=a");
    const subscribe = async (stream) => {
      socket.send({ stream, ref: stream });
      return (await socket.message((message) => message.ref === stream))["@type"];
    };
    assert.ok((await publishAtOnce(gateway, 20)).includes(429));
    assert.equal(await subscribe("b"), "Error");

    await writeFile(path, "max-subscriptions = 2\n");
    gateway.signal("SIGHUP");
    await until(() => gateway.stderr.includes("settings reloaded"), "the reload");

    assert.ok((await publishAtOnce(gateway, 20)).every((status) => status === 201));
    assert.equal(await subscribe("b"), "Subscribed");
    assert.equal(await subscribe("c"), "Error");
    socket.destroy();
  });

  test("open files: connections leave the store its own", async (t) => {
    const gateway = await startGateway(t, { shell: "ulimit -n 128;" });
    await publish(gateway); // Its connection has a place.
    const places = await metric(gateway, "streamld_connections_max");
    const crowd = [];
    for (let i = 0; i < 100; i += 1) crowd.push(net.connect(gateway.port, "127.0.0.1").on("error", () => {}));
    await until(async () => (await metric(gateway, "streamld_connections")) >= places, "it is full");

    assert.equal((await publish(gateway)).status, 201);
    assert.equal((await call(gateway, "GET", "/readyz", fresh)).status, 200);
    assert.equal(await metric(gateway, "streamld_accepts_failed_total"), 0);
    for (const one of crowd) one.destroy();
  });

  for (const [what, head] of [
    ["a head that never ends", "GET /streams HTTP/1.1\r\nHost: localhost\r\nX-Slow: "],
    ["a body that never comes", `POST ${at("s", "/events")} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n`],
  ]) {
    test(`${what}: 408 within its time`, async (t) => {
      const gateway = await startGateway(t, { args: ["--head-timeout", "300ms", "--body-timeout", "300ms"] });
      const slow = await RawConnection.open(gateway.port);
      slow.write(head);

      const answer = await slow.readAnswer({ seconds: 14 }); // Without the settings it takes 15 s or more.

      assertProblem(answer, 408, "invalid-request");
      await slow.ended();
    });
  }
});
