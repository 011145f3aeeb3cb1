// Measures the memory of an idle WebSocket subscriber that has subscribed with a message, without and with compression.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/websocket_memory.mjs [SUBSCRIBERS]

import { Gateway } from "../support/gateway.mjs";
import { clientFrame, deflated, opcodes, RawWebSocket } from "../support/raw.mjs";

const subscribers = Number(process.argv[2] ?? 10_000);
const warmupSubscribers = 1000;
const request = JSON.stringify({ "@type": "SubscriptionRequest", stream: "idle", ref: 1 });
const clients = {
  plain: { frame: clientFrame(opcodes.text, request) },
  compressed: { frame: clientFrame(opcodes.text, deflated(request), { rsv: 4 }), headers: { "Sec-WebSocket-Extensions": "permessage-deflate" } },
};

for (const [name, { frame, headers }] of Object.entries(clients)) {
  const gateway = await new Gateway({ args: ["--shards", "1", "--websocket-compression", "on"] }).start();
  const sockets = [];
  const memoryWith = async (count) => {
    while (sockets.length < count) {
      const socket = await RawWebSocket.open(gateway, "/replication", { headers });
      sockets.push(socket);
      socket.write(frame);
      await socket.message((message) => message["@type"] === "CaughtUp");
    }
    return gateway.rss();
  };
  try {
    const before = await memoryWith(warmupSubscribers);
    const after = await memoryWith(warmupSubscribers + subscribers);
    console.log(`${name}: ${Math.round((after - before) / subscribers)} bytes per subscriber`);
  } finally {
    for (const socket of sockets) socket.destroy();
    await gateway.discard();
  }
}
