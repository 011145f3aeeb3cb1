// engines: sqlite postgres
// builds: release
// extended: postgres
// tools: jq python
//
// worker.sh and the Python client's `consume` skip no event after a restore, and fail on an abandoned stream.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publishBatch } from "../support/http.mjs";
import { run } from "../support/process.mjs";
import { backUpStore } from "../support/restore.mjs";
import { python } from "../support/tools.mjs";

const pathTo = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const pythonWorker = `
import os, sys, streamld
with streamld.Client(os.environ["STREAMLD_URL"]) as client, client.consume(*sys.argv[1:]) as events:
    for event in events:
        print("order", event.payload["id"])`;
const workers = {
  "worker.sh": ["bash", pathTo("worker.sh")],
  consume: [`PYTHONPATH=${pathTo("../../web/python")}`, python, "-B", "-c", pythonWorker],
};

const publishOrders = (gateway, ids, query) =>
  publishBatch(
    gateway,
    "orders",
    ids.map((id) => ({ id })),
    { query },
  );

/** A proxy that runs `action` just before it forwards the save of this offset. */
async function beforeSave(t, gateway, offset, action) {
  const proxy = createServer(async (incoming, outgoing) => {
    const { method, headers } = incoming;
    const body = await text(incoming);
    if (method === "PUT" && JSON.parse(body).offset === offset) await action();
    const forward = (response) => pipeline(response, outgoing.writeHead(response.statusCode, response.headers), () => {});
    request(gateway.base + incoming.url, { method, headers }, forward).end(body);
  }).listen(0, "127.0.0.1");
  t.after(() => proxy.close());
  await once(proxy, "listening");
  return { base: `http://127.0.0.1:${proxy.address().port}` };
}

for (const [name, command] of Object.entries(workers)) {
  async function work({ base }) {
    const { code, stdout, stderr } = await run("env", [`STREAMLD_URL=${base}`, ...command, "orders", "billing"]);
    return { hasFailed: code !== 0, orders: [...stdout.matchAll(/order (\d+)/g)].map((match) => Number(match[1])), stderr };
  }

  test(`${name} does not save an offset from before a restore`, async (t) => {
    const gateway = await startGateway(t);
    await publishOrders(gateway, [1]);
    await call(gateway, "PUT", at("orders", "/consumers/billing"), { body: '{"offset":1}' });
    const restore = await backUpStore(gateway, "backup");
    await publishOrders(gateway, [2]);
    const proxy = await beforeSave(t, gateway, 2, async () => {
      await restore();
      await publishOrders(gateway, [102, 103], "?close=true");
    });

    const first = await work(proxy);
    assert.deepEqual([first.hasFailed, first.orders], [true, [2]]);
    assert.match(first.stderr, /gap: .*reason\W+epoch/);
    assert.deepEqual(await work(gateway), { hasFailed: false, orders: [102, 103], stderr: "" });
  });

  test(`${name} fails after the last event of an abandoned stream`, async (t) => {
    const gateway = await startGateway(t);
    await publishOrders(gateway, [1]);
    await call(gateway, "PUT", at("orders", "/lease?ttl=1"));

    const { hasFailed, orders, stderr } = await work(gateway);
    assert.deepEqual([hasFailed, orders], [true, [1]]);
    assert.match(stderr, /abandoned/);
  });
}
