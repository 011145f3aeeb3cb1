// engines: sqlite
// builds: broad asan
//
// A WebSocket whose subscription keeps its outbox full. websocket.test.mjs tests the limit for a client that reads nothing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { tokenOf } from "../../support/credentials.mjs";
import { publishBatch, subscriptionCount } from "../../support/http.mjs";
import { reachesHead } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

test("Publish, Authenticate and Unsubscribe take effect while the client slowly reads a backlog", async (t) => {
  const gateway = await startClosedGateway(t, { worker: { subscribe: ["in"], publish: ["out"] } });
  for (let batch = 0; batch < 24; batch += 1) await publishBatch(gateway, "in", Array(50).fill(["x".repeat(10_000)]));
  const client = await WsClient.open(gateway, `?stream=in&after=0&access_token=${tokenOf("worker")}`);
  t.after(() => client.terminate());
  client.socket.pause();

  // The gateway stops reading at 64 KiB of unread replies. One round has less than that, and two have more.
  const perRound = 80;
  for (let round = 1; round <= 5; round += 1) {
    for (let n = 0; n < perRound; n += 1) client.send({ "@type": "Publish", stream: "out", payload: n, ref: "r".repeat(500) });
    await reachesHead(gateway, "out", round * perRound);
    client.socket.resume();
    for (let n = 0; n < perRound; n += 1) await client.typed("Published");
    client.socket.pause();
  }

  assert.equal(await subscriptionCount(gateway, "in"), 1);
  client.send({ "@type": "Authenticate", token: tokenOf("tester") });
  client.send({ "@type": "Publish", stream: "needs-new-token", payload: 1 });
  client.send({ "@type": "Unsubscribe", stream: "in" });
  await reachesHead(gateway, "needs-new-token", 1);
  await until(async () => (await subscriptionCount(gateway, "in")) === 0, "the end of the subscription");
  client.terminate();
});
