// engines: postgres
// builds: asan
//
// A faulty proxy changes the messages that Postgres sends.

import assert from "node:assert/strict";
import net from "node:net";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { PostgresServer, withParts } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

/** Once a connection has sent the word "garble", each message from the server arrives `copies(type)` times. */
async function startProxy(t, port, copies) {
  const garbled = new Set();
  const proxy = net.createServer((client) => {
    const server = net.connect(port, "127.0.0.1");
    const close = () => [client.destroy(), server.destroy()];
    for (const socket of [client, server]) socket.setNoDelay().on("error", close).on("close", close);
    client.on("data", (bytes) => bytes.includes("garble") && garbled.add(client)).pipe(server);
    let pending = Buffer.alloc(0);
    server.on("data", (bytes) => {
      pending = Buffer.concat([pending, bytes]);
      while (pending.length > 4 && pending.length > pending.readInt32BE(1)) {
        const message = pending.subarray(0, 1 + pending.readInt32BE(1));
        pending = pending.subarray(message.length);
        const count = garbled.has(client) ? copies(String.fromCharCode(message[0])) : 1;
        client.write(Buffer.concat(new Array(count).fill(message)));
      }
    });
  });
  await new Promise((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  t.after(() => proxy.close());
  return { port: proxy.address().port, garbled };
}

const faults = {
  "no results": (type) => (type === "Z" ? 1 : 0),
  "too many results": (type) => (type === "C" ? 2 : 1),
  "no rows": (type) => (type === "D" ? 0 : 1),
};

for (const [name, copies] of Object.entries(faults))
  test(`a reply with ${name} fails its publish and closes its connection`, async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const { port, garbled } = await startProxy(t, Number(new URL(server.url()).port), copies);
    const store = new URL(withParts(server.url(), { port }));
    store.searchParams.set("sslmode", "disable");
    const gateway = await startGateway(t, { store: store.href });

    const answer = await call(gateway, "POST", at("s", "/events"), { body: '"garble"' });

    assert.match(assertProblem(answer, 503, "store-unavailable").detail, /unexpected reply/);
    await until(() => [...garbled].every((client) => client.destroyed), "the connection to close");
    await publish(gateway, "s", 1);
    await gateway.stop();
  });
