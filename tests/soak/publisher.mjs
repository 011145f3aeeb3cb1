// Publishes and trims as the ledgers say, over any route. What is not answered is sent again, in a way that stores it once.

import assert from "node:assert/strict";
import { at } from "../support/http.mjs";
import { pick } from "./choice.mjs";
import { insist, isPassingError, Line, unexpected } from "./line.mjs";
import { patiently } from "./patience.mjs";

export const ways = ["HTTP", "batch", "WebSocket", "SQL"];

/** The number of the last event, or nothing: try again. A 412 names the head, which an earlier attempt has moved. */
async function post(line, stream, first, headers, body) {
  const answer = await line.request("POST", at(stream, "/events"), { headers: { ...headers, "if-match": `"${first - 1}"` }, body });
  if (!answer) return undefined;
  if (answer.status !== 201 && answer.status !== 412) throw unexpected(answer);
  const { sequence, last, head } = JSON.parse(answer.text);
  return sequence ?? last ?? head;
}

const attempts = {
  HTTP: (line, stream, [{ sequence, key, payload }]) => post(line, stream, sequence, { "streamld-key": key }, JSON.stringify(payload)),

  batch(line, stream, events) {
    const lines = events.map(({ key, payload }) => `${JSON.stringify({ key, payload })}\n`);
    return post(line, stream, events[0].sequence, { "content-type": "application/x-ndjson; profile=envelope" }, lines.join(""));
  },

  async WebSocket(line, stream, [{ sequence, key, payload }]) {
    let stored;
    await line.converse({ "@type": "Publish", stream, key, payload, idempotencyKey: `${sequence}`, ref: 1 }, (answer, socket) => {
      assert.ok(answer["@type"] === "Published" || isPassingError(answer), JSON.stringify(answer));
      stored = answer.sequence;
      socket.close();
    });
    return stored;
  },
};

/** It does one thing at a time. */
export class Publisher {
  /** `sql`: what openSqlPublisher() gives. `tally` counts the events of each way, those sent over HTTP/2, trims and repeats. */
  constructor({ routes, sql, random, tally }) {
    Object.assign(this, { sql, random, tally });
    this.lines = routes.map(({ port, http2Clients }) => new Line({ port, http2: http2Clients?.[0] }));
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
        const last = await this.#insist(what, (line) => {
          usedHttp2 = line.http2 && way !== "WebSocket";
          return attempts[way](line, ledger.name, events);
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
    const answer = await this.#insist(`a trim of ${ledger.name}`, (line) => line.request("DELETE", at(ledger.name, `/events?through=${through}`)));
    if (answer.status !== 200) throw unexpected(answer);
    this.tally.trims += 1;
  }

  hangUp() {
    for (const line of this.lines) line.cut();
  }

  #insist(what, attempt) {
    return insist(what, (made) => {
      if (made > 0) this.tally.repeats += 1;
      return attempt(pick(this.random, this.lines));
    });
  }
}
