// engines: postgres
// builds: release asan
//
// Publishes of one client stay in their order while another program's transactions hold the stream now and then.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { readAll } from "../../support/http.mjs";
import { SqlSession } from "../../support/postgres.mjs";
import { scaled } from "../../support/scale.mjs";
import { withWs } from "../../support/websocket.mjs";

test("a lock that comes free in the middle of a group lets nobody overtake", async (t) => {
  const gateway = await startGateway(t);
  const session = await SqlSession.open(gateway.store);
  const rounds = scaled(150, 40);
  let isOver = false;

  const holding = (async () => {
    while (!isOver) await session.value("SELECT streamld.publish('s', '\"sql\"'::text)");
  })();
  await withWs(gateway, "", async (socket) => {
    for (let round = 0; round < rounds; round += 1) {
      const group = Array.from({ length: 100 }, (_, n) => ({ "@type": "Publish", stream: "s", payload: round * 100 + n }));
      await Promise.all(group.map((message) => socket.ask(message)));
    }
  });
  isOver = true;
  await holding;
  await session.close();

  const own = (await readAll(gateway, "s")).map(({ payload }) => payload).filter((payload) => payload !== "sql");
  assert.deepEqual(
    own,
    Array.from({ length: rounds * 100 }, (_, n) => n),
  );
});
