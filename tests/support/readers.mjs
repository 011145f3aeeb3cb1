// Subscribers that connect, stall, leave and come back at random, over every transport, until they hold 1..last.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Connection } from "./connection.mjs";
import { RawWebSocket } from "./raw.mjs";
import { openReader, readResponse } from "./transports.mjs";

/** What one subscriber has seen of one stream; refuses a miss, a repeat and a reordering at once. */
export class Account {
  cursor = 0;
  connections = 0;

  constructor(whose, onEvent = () => {}) {
    this.whose = whose;
    this.onEvent = onEvent;
  }

  take(envelope) {
    assert.equal(envelope.sequence, this.cursor + 1, `${this.whose}: after ${this.cursor} on connection ${this.connections}`);
    this.cursor = envelope.sequence;
    this.onEvent(envelope);
  }
}

/** Uses RawWebSocket, which checks each frame more strictly than the `ws` package does. */
class FrameCheckingConnection extends Connection {
  async webSocket({ path, onOpen, onMessage }) {
    const socket = await RawWebSocket.open(this.target, path);
    this.attach(socket, () => socket.destroy());
    onOpen();
    for (;;) onMessage(await socket.message(), socket);
  }
}

/** Subscribes in one of two ways, and takes a random number of events with random stalls between them. */
async function subscribe(gateway, stream, transport, account, chance, last) {
  const after = account.cursor;
  const [one, other] = transport === "SSE" ? [{ after: 0, headers: { "Last-Event-ID": `${after}` } }, {}] : [{ inUrl: true }, { ref: 1 }];
  const connection = new FrameCheckingConnection(gateway);
  const reader = await openReader(connection, transport, { stream, after, signals: false, ...(chance.chance(0.5) ? one : other) });
  const count = chance.chance(0.3) ? Infinity : chance.between(1, 400);
  try {
    for (let taken = 0; taken < count && account.cursor < last; taken += 1) {
      if (chance.chance(0.01)) {
        connection.pause();
        await pause(chance.between(1, 60)); // The stall itself, not a wait for something.
        connection.resume();
      }
      const item = await reader.next();
      if (item.message?.["@type"] !== "ReplicationFrame" || (item.sse && item.sse.name !== "message")) assert.fail(JSON.stringify(item));
      account.take(item.event);
    }
  } finally {
    reader.close();
  }
}

async function poll(gateway, stream, transport, account, chance) {
  const after = account.cursor;
  const options = transport === "long-poll" ? { wait: 2, limit: chance.between(1, 300) } : {};
  const { items, response } = await readResponse(gateway, transport, { stream, after, ...options });
  for (const item of items) if (item.type !== "position") account.take(item.event ?? assert.fail(JSON.stringify(item)));
  if (transport === "NDJSON") {
    assert.match(response.text.slice(-1), /^\n?$/, "the last line is incomplete");
    await pause(20); // The polling interval.
  } else if (account.cursor > after) {
    assert.ok(account.cursor - after <= options.limit);
    assert.equal(items.at(-1).cursor, account.cursor);
  }
}

export const transports = { SSE: subscribe, WebSocket: subscribe, "long-poll": poll, NDJSON: poll };

/** Reads over one transport, and reconnects at random, until the account has the event `last`. */
export async function readToEnd(gateway, stream, transport, account, chance, last) {
  while (account.cursor < last) {
    account.connections += 1;
    await transports[transport](gateway, stream, transport, account, chance, last).catch((cause) => {
      throw new Error(`${account.whose} after ${account.cursor}, on connection ${account.connections}: ${cause.message}`, { cause });
    });
  }
  return account;
}
