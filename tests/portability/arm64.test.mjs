// The arm64 executable under qemu-user. Emulation does not reproduce the memory ordering of an ARM processor.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { assertSequences, publish } from "../support/http.mjs";
import { PostgresServer } from "../support/postgres.mjs";
import { withSse } from "../support/sse.mjs";
import { withWs } from "../support/websocket.mjs";
import { unpack } from "./support/downloads.mjs";

const engines = {
  SQLite: async () => ({ engine: "sqlite" }),
  Postgres: async (t) => ({ store: (await PostgresServer.create(t)).url() }),
};

for (const [engine, storeOptions] of Object.entries(engines)) {
  test(`it publishes and delivers on ${engine}`, async (t) => {
    const directory = await unpack(t, "arm64");
    const gateway = await startGateway(t, { ...(await storeOptions(t)), shell: `exec qemu-aarch64 ${directory}/streamld "$@";` });
    // char is unsigned on arm64, so the payload has bytes above 127.
    const payload = { text: "Grüße 🌍" };
    const count = 100;
    await publish(gateway, "demo", JSON.stringify(payload));

    await withSse(gateway, "/streams/demo/events?after=0", {}, (sse) =>
      withWs(gateway, "", async (socket) => {
        await socket.ask({ "@type": "SubscriptionRequest", stream: "demo", after: 0 });
        await Promise.all(Array.from({ length: count - 1 }, () => publish(gateway, "demo", JSON.stringify(payload))));

        for (const frames of [(await sse.messages(count)).map(({ frame }) => frame), await socket.frames("demo", count)]) {
          const events = frames.map(({ event }) => event);
          assertSequences(events, 1, count);
          for (const event of events) assert.deepEqual(event.payload, payload);
        }
      }),
    );
    await gateway.stop();
  });
}
