// What one stream must hold, known without asking a gateway: an event is entered here before it is sent, and a trim before
// it is asked for. A stream has one publish under way at a time, so each event's number is known beforehand.

import { createHash } from "node:crypto";

// Texts are cut from this. It does not compress, so that a store takes as much room as it is given.
const letters = createHash("shake256", { outputLength: 96 * 1024 })
  .update("soak")
  .digest("base64");

export const keys = ["red", "green", "blue"];

export class Ledger {
  acknowledged = 0;
  payloadBytes = 0;
  #entries = [];
  #trimmed = 0;
  #turn = Promise.resolve();

  /** `textBytes`: the least and the most. `kept`: the count of its rule of retention. */
  constructor(name, random, { textBytes = [0, 400], kept = Infinity } = {}) {
    Object.assign(this, { name, random, textBytes, kept });
  }

  /** The newest number that a gateway may know. */
  get offered() {
    return this.#entries.length;
  }

  /** Up to which number events may be gone. */
  get trimmable() {
    return Math.max(this.#trimmed, this.offered - this.kept);
  }

  /** Enters the next event, and returns it. */
  offer({ hasKey }) {
    const length = this.random.between(...this.textBytes);
    const from = this.random.between(0, letters.length - length);
    this.#entries.push({ key: hasKey ? keys[this.random.between(0, keys.length - 1)] : undefined, text: letters.slice(from, from + length) });
    const event = this.event(this.offered);
    this.payloadBytes += JSON.stringify(event.payload).length;
    return event;
  }

  /** The payload names its place, since Durable Streams shows nothing else of an event. */
  event(sequence) {
    const { key, text } = this.#entries[sequence - 1];
    return { sequence, key, payload: { stream: this.name, sequence, text } };
  }

  /** The first number behind `after` that has this key, or any if there is none. Infinity: none was offered. */
  next(after, key) {
    for (let at = after; at < this.offered; at += 1) if (key === undefined || this.#entries[at].key === key) return at + 1;
    return Infinity;
  }

  allowTrim(through) {
    this.#trimmed = Math.max(this.#trimmed, through);
  }

  /** Runs `publish` behind those that came before. After one has failed nothing is known, and all fail. */
  inTurn(publish) {
    this.#turn = this.#turn.then(publish);
    return this.#turn;
  }
}
