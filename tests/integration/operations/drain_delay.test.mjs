// engines: sqlite
// builds: broad asan tsan
//
// During --drain-delay, publishers move to another gateway, and subscribers stay.

import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import { pipeline } from "node:stream";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

/** A TCP load balancer. A change of its `backend` affects only new connections. */
async function startBalancer(t, backend) {
  const balancer = { backend, connections: 0 };
  const server = net.createServer((client) => {
    balancer.connections += 1;
    pipeline(client, net.connect(balancer.backend.port, "127.0.0.1"), client, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  return Object.assign(balancer, { port: server.address().port });
}

for (const version of [1, 2]) {
  test(`an HTTP/${version} publisher behind a TCP balancer moves without an error, and subscribers stay`, async (t) => {
    const leaving = await startGateway(t, { args: ["--drain-delay", "10m"] });
    const staying = await startGateway(t);
    const balancer = await startBalancer(t, leaving);
    const client = overHttp(version, balancer);
    const sse = await openSse(client, at("late", "/events?after=0"));
    const socket = await WsClient.open(leaving, "?stream=late&after=0");
    await publish(client, "s", 1);
    const { connections } = balancer;

    leaving.signal("SIGTERM");
    await until(async () => (await call(leaving, "GET", "/readyz", { fresh: true })).status === 503, "/readyz fails");
    balancer.backend = staying;
    await until(() => publish(client, "s", 2).then(() => balancer.connections > connections), "a new connection");

    await publish(leaving, "late", 1);
    assert.equal((await sse.message()).frame.cursor, 1);
    assert.equal((await socket.frame("late")).cursor, 1);
    await leaving.kill9();
    await publish(client, "s", 3);
  });
}
