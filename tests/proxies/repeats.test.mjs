// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// What a proxy repeats by itself: a publish that may have been stored never, one that a draining gateway did not begin so that
// it can be stored only once. A server of the test's own plays the gateways.

import assert from "node:assert/strict";
import http from "node:http";
import { describe, test } from "node:test";
import { at, call } from "../support/http.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";

/** Ready, and `answer(response, n)` is what becomes of the n-th publish. `publishes` has each one's key and body. */
async function startGatewayInPlay(t, answer) {
  const publishes = [];
  const server = http.createServer((request, response) => {
    const parts = [];
    request.on("data", (part) => parts.push(part));
    request.on("end", () => {
      if (request.method !== "POST") return response.end();
      publishes.push({ key: request.headers["idempotency-key"], body: Buffer.concat(parts).toString() });
      answer(response, publishes.length);
    });
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { port: server.address().port, publishes };
}

const publish = (proxy, body = "1") => call(proxy, "POST", at("orders", "/events"), { body, fresh: true });

describe("a publish that may have been stored is not repeated", () => {
  for (const start of [shippedNginx, shippedHaproxy, shippedCaddy]) {
    for (const [what, answer, status] of [
      ["a connection that breaks off", (response) => response.destroy(), 502],
      ["a 503 of the store", (response) => response.writeHead(503, { "retry-after": "2" }).end("why"), 503],
    ]) {
      test(`${start.name.replace("shipped", "")}, ${what}`, async (t) => {
        const gateway = await startGatewayInPlay(t, answer);
        const proxy = await start(t, [gateway]);

        const seen = await publish(proxy);

        assert.equal(seen.status, status);
        assert.equal(gateway.publishes.length, 1);
        if (status === 503) assert.deepEqual([seen.text, seen.headers["retry-after"]], ["why", "2"]);
      });
    }
  }
});

describe("nor is one that was not answered in time", () => {
  for (const [start, timeout] of [
    [shippedNginx, "proxy_read_timeout 75s"],
    [shippedHaproxy, "timeout server 75s"],
  ]) {
    test(start.name.replace("shipped", ""), async (t) => {
      const gateway = await startGatewayInPlay(t, () => {});
      const proxy = await start(t, [gateway], { changes: [[timeout, timeout.replace("75s", "1s")]] });

      assert.ok((await publish(proxy)).status >= 502);
      await until(() => gateway.publishes.length > 0, "the publish, which the proxy did not wait for");
      assert.equal(gateway.publishes.length, 1);
    });
  }
});

test("nginx repeats what a draining gateway did not begin, from then on with one key", async (t) => {
  const statuses = [425, 503, 201];
  const gateway = await startGatewayInPlay(t, (response, n) => response.writeHead(statuses[n - 1]).end());
  const proxy = await shippedNginx(t, [gateway]);

  const body = "1".repeat(1_000_000); // nginx keeps it in a file.
  const { status } = await publish(proxy, body);

  assert.equal(status, 201);
  assert.ok(gateway.publishes.every((one) => one.body === body));
  const [unkeyed, ...keyed] = gateway.publishes.map(({ key }) => key);
  assert.equal(unkeyed, undefined);
  assert.match(keyed[0], /^[0-9a-f]{32}$/);
  assert.deepEqual(keyed, [keyed[0], keyed[0]]);
});
