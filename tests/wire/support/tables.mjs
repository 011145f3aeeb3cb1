// Makes tests of tables. A row is [clause, sentence, bytes, outcome]; each is played twice, whole and in pieces.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { Gateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { generator, seed } from "../../support/random.mjs";
import { clientFrame, opcodes, RawWebSocket } from "../../support/raw.mjs";

const shortBytesMax = 8;

/** Marks a row's bytes: all, or the last `singles`, come one by one. Keep those of a head few, since it has a deadline. */
export const bytewise = (bytes, singles = Infinity) => ({ bytes, singles });

/** Where each piece ends. The last byte always comes alone, since it often decides. */
function pieceEnds(length, singles, random) {
  if (length <= Math.max(singles, shortBytesMax)) return Array.from({ length }, (_, i) => i + 1);
  const byChance = [random.between(1, length), random.between(1, length)];
  const atTheEnd = Array.from({ length: singles + 1 }, (_, i) => length - i);
  return [...new Set([...byChance, ...atTheEnd])].sort((a, b) => a - b);
}

/** For a `describe`: a gateway, and tables that are played against it. */
export class Tables {
  #gateway;
  #bystander;
  #pings = 0;
  #rows = 0;

  constructor(...args) {
    this.#gateway = new Gateway({ args: ["--shards", "1", ...args] });
    before(async () => {
      this.#bystander = await RawWebSocket.open(await this.#gateway.start());
    });
    after(() => {
      this.#bystander?.destroy();
      return this.#gateway.discard();
    });
  }

  get gateway() {
    return this.#gateway;
  }

  /**
   * `play({gateway, stream, send}, bytes, outcome)` plays one row, and gives the payloads that its stream must hold then.
   * `send(connection, bytes, behind, readAnswers)` sends the row's bytes and what follows them, and calls `readAnswers`.
   */
  add(subject, tables, play) {
    for (const [kind, rows] of Object.entries(tables)) {
      describe(`${subject}: ${kind}`, { concurrency: 8 }, () => {
        for (const row of rows) this.#addRow(row, play);
      });
    }
  }

  #addRow([clause, sentence, given, outcome], play) {
    this.#rows += 1;
    const number = this.#rows;
    const random = generator(seed * 10_000 + number);
    const whole = (connection, bytes, behind, readAnswers) => {
      connection.write(Buffer.concat([bytes, behind]));
      return readAnswers();
    };
    const pieces = async (connection, bytes, behind, readAnswers) => {
      await this.#writePieces(connection, bytes, pieceEnds(bytes.length, given.singles ?? 1, random));
      await readAnswers();
      if (connection.socket.writable) connection.write(behind);
    };
    test(`RFC ${clause}: ${sentence}`, async () => {
      for (const [manner, send] of Object.entries({ whole, pieces })) {
        const stream = `${manner}-${number}`;
        try {
          const payloads = await play({ gateway: this.#gateway, stream, send }, given.bytes ?? given, outcome);
          assert.deepEqual(await this.#payloadsOf(stream), payloads);
        } catch (cause) {
          throw new Error(`${manner}, seed ${seed}: ${cause.message}`, { cause });
        }
      }
    });
  }

  /** The only shard answers a ping of another connection between two pieces, so they do not run together before it reads. */
  async #writePieces(connection, bytes, ends) {
    for (const [i, end] of ends.entries()) {
      if (connection.isEnded) return;
      connection.write(bytes.subarray(ends[i - 1] ?? 0, end));
      this.#pings += 1;
      const mark = String(this.#pings);
      this.#bystander.write(clientFrame(opcodes.ping, mark));
      await this.#bystander.frames.take(({ payload }) => payload.toString() === mark, "the bystander's pong");
    }
  }

  async #payloadsOf(stream) {
    const answer = await call(this.#gateway, "GET", at(stream, "/events"));
    if (answer.status === 404) return [];
    return answer.json.events.map(({ payload }) => (typeof payload === "string" ? payload : atob(payload["@value"])));
  }
}
