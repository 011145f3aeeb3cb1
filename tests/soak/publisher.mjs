// Publishes and trims as the ledgers say, over any route. What is not answered is sent again, in a way that stores it once.

import assert from "node:assert/strict";
import { Connection, isTransientMessage } from "../support/connection.mjs";
import { at } from "../support/http.mjs";
import { pick } from "./choice.mjs";
import { patiently } from "./patience.mjs";
import { retry, tryRequest } from "./retry.mjs";

export const ways = ["HTTP", "batch", "WebSocket", "SQL"];

/** The number of the last event, or nothing: try again. A 412 names the head, which an earlier attempt has moved. */
async function post(connection, stream, first, headers, body) {
  const request = { method: "POST", path: at(stream, "/events"), headers: { ...headers, "if-match": `"${first - 1}"` }, body };
  const { sequence, last, head } = (await tryRequest(connection, request, [201, 412]))?.json ?? {};
  return sequence ?? last ?? head;
}

const attempts = {
  HTTP: (connection, stream, [{ sequence, key, payload }]) => post(connection, stream, sequence, { "streamld-key": key }, JSON.stringify(payload)),

  batch(connection, stream, events) {
    const lines = events.map(({ key, payload }) => `${JSON.stringify({ key, payload })}\n`);
    return post(connection, stream, events[0].sequence, { "content-type": "application/x-ndjson; profile=envelope" }, lines.join(""));
  },

  async WebSocket(connection, stream, [{ sequence, key, payload }]) {
    let stored;
    await connection.webSocket({
      onOpen: () => connection.send({ "@type": "Publish", stream, key, payload, idempotencyKey: `${sequence}`, ref: 1 }),
      onMessage(answer, socket) {
        assert.ok(answer["@type"] === "Published" || isTransientMessage(answer), JSON.stringify(answer));
        stored = answer.sequence;
        socket.close();
      },
    });
    return stored;
  },
};

/** It does one thing at a time. */
export class Publisher {
  /** `sql`: what openSqlPublisher() gives. `tally` counts the events of each way, those sent over HTTP/2, trims and repeats. */
  constructor({ routes, sql, random, tally }) {
    Object.assign(this, { sql, random, tally });
    this.connections = routes.map(({ port, http2Clients }) => new Connection({ port, http2: http2Clients?.[0] }, { isDedicated: true }));
  }

  /** Only batches and SQL take more than one event. Resolves to the last number. */
  publish(ledger, way, count = 1) {
    return ledger.inTurn(async () => {
      const events = Array.from({ length: count }, () => ledger.offer({ hasKey: way !== "SQL" }));
      const what = `a publish by ${way} to ${ledger.name}`;
      if (way === "SQL") {
        const texts = events.map(({ payload }) => JSON.stringify(payload));
        await patiently(this.sql.publish(ledger.name, texts), what);
      } else {
        let usedHttp2;
        const last = await this.#retry(what, (connection) => {
          usedHttp2 = connection.target.http2 && way !== "WebSocket";
          return attempts[way](connection, ledger.name, events);
        });
        if (usedHttp2) this.tally.http2 += count;
        assert.equal(last, ledger.offered, `${what} got the number ${last}, not ${ledger.offered}`);
      }
      this.tally[way] += count;
      ledger.acknowledged = ledger.offered;
      return ledger.acknowledged;
    });
  }

  /** Never the newest event: a range learns of a trim only from the event behind it. */
  async trim(ledger, through) {
    assert.ok(through < ledger.acknowledged);
    ledger.allowTrim(through);
    const path = at(ledger.name, `/events?through=${through}`);
    await this.#retry(`a trim of ${ledger.name}`, (connection) => tryRequest(connection, { method: "DELETE", path }));
    this.tally.trims += 1;
  }

  hangUp() {
    for (const connection of this.connections) connection.close();
  }

  #retry(what, attempt) {
    return retry(what, (made) => {
      if (made > 0) this.tally.repeats += 1;
      return attempt(pick(this.random, this.connections));
    });
  }
}
