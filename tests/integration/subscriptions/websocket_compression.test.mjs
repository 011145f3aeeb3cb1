// engines: sqlite
// builds: broad asan
//
// permessage-deflate: negotiated only where it is switched on, and nobody's events differ for it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { fill, publish, publishBatch } from "../../support/http.mjs";
import { clientFrame, deflated, opcodes, RawWebSocket } from "../../support/raw.mjs";
import { withWs } from "../../support/websocket.mjs";

const offering = { keepText: true, perMessageDeflate: { threshold: 0 } };
const plain = { keepText: true, perMessageDeflate: false };

/** One that a compressor likes, one it does not, and one below the threshold. */
const payloads = [{ text: "to be or not to be, ".repeat(100) }, { noise: Array.from({ length: 60 }, (_, n) => Math.sin(n + 1)) }, { n: 1 }];

describe("with --websocket-compression on", () => {
  const gateway = sharedGateway({ args: ["--websocket-compression", "on"] });

  test("readers with and without it get the same events, from the log and live", async () => {
    await publishBatch(gateway, "both", payloads);
    const read = (options) =>
      withWs(
        gateway,
        "?stream=both&after=0",
        async (socket) => {
          const early = await socket.frames("both", 3);
          socket.send({ "@type": "Publish", stream: "both", payload: payloads[0], ref: "p" });
          const late = await socket.take((one) => one.cursor !== undefined && one.cursor > 3, "a live event");
          return { extensions: socket.extensions, texts: early.map((one) => one.text), live: late.event.payload };
        },
        options,
      );

    const compressed = await read(offering);
    const uncompressed = await read(plain);

    assert.match(compressed.extensions, /^permessage-deflate/);
    assert.equal(uncompressed.extensions, "");
    assert.deepEqual(compressed.texts, uncompressed.texts);
    assert.deepEqual(compressed.live, payloads[0]);
  });

  test("readers of both kinds follow one stream at the same time", async () => {
    await withWs(
      gateway,
      "",
      async (compressed) => {
        await withWs(
          gateway,
          "",
          async (uncompressed) => {
            for (const socket of [compressed, uncompressed]) assert.equal((await socket.ask({ stream: "shared" }))["@type"], "Subscribed");
            for (const payload of payloads) await publish(gateway, "shared", payload);
            const first = await compressed.frames("shared", 3);
            const second = await uncompressed.frames("shared", 3);
            assert.deepEqual(
              first.map((one) => one.text),
              second.map((one) => one.text),
            );
          },
          plain,
        );
      },
      offering,
    );
  });

  /** Runs with a raw client that has negotiated it. */
  async function withRaw(path, use) {
    const headers = { "Sec-WebSocket-Extensions": "permessage-deflate" };
    const socket = await RawWebSocket.open(gateway, path, { headers });
    try {
      assert.ok(socket.isDeflating);
      await use(socket);
    } finally {
      socket.connection.destroy();
    }
  }

  test("a large event is shorter on the wire, a small one and an answer are as they are", async () => {
    await publish(gateway, "sizes", payloads[0]);
    await publish(gateway, "sizes", payloads[2]);
    await withRaw("/replication?stream=sizes&after=0", async (socket) => {
      const large = await socket.next();
      const small = await socket.next();
      socket.send({ "@type": "Unsubscribe", stream: "sizes", ref: 1 });
      const answer = await socket.next();

      assert.ok(large.isDeflated && large.sentBytes < 400, `${large.sentBytes} bytes`);
      assert.deepEqual(large.json.event.payload, payloads[0]);
      assert.ok(!small.isDeflated);
      assert.equal(small.json.cursor, 2);
      assert.ok(!answer.isDeflated);
    });
  });

  test("a compressed publish is stored as what it says", async () => {
    await withRaw("/replication", async (socket) => {
      const message = { "@type": "Publish", stream: "pressed", payload: payloads[0], ref: 1 };
      socket.write(clientFrame(opcodes.text, deflated(JSON.stringify(message)), { rsv: 4 }));
      assert.equal((await socket.message())["@type"], "Published");
    });
    const [stored] = await withWs(gateway, "?stream=pressed&after=0", (socket) => socket.frames("pressed", 1), plain);
    assert.deepEqual(stored.event.payload, payloads[0]);
  });
});

describe("without it", () => {
  const gateway = sharedGateway();

  test("an offer is answered by none", async () => {
    await fill(gateway, "off", 1);
    await withWs(
      gateway,
      "?stream=off&after=0",
      async (socket) => {
        await socket.frames("off", 1);
        assert.equal(socket.extensions, "");
      },
      offering,
    );
  });
});
