// A subscriber of one life of a stream. It comes back with its cursor and epoch, and bears no hole, no repeat, and no gap but
// the stream's deletion. Each `state` is the furthest that the stream can have come.

import assert from "node:assert/strict";
import { openReader } from "../../support/transports.mjs";
import { Interruption } from "./interruption.mjs";
import { horizonOf } from "./steps.mjs";

export class Subscriber {
  #transport;
  #stream;
  #place;
  #visit = null;
  #visited = null;
  #sawEnd = false;
  #sawDeletion = false;

  constructor(transport, stream, place) {
    this.#transport = transport;
    this.#stream = stream;
    this.#place = { ...place };
  }

  toString() {
    return `${this.#transport} of ${this.#stream} at ${this.#place.after}`;
  }

  /** Is connected, unless there is nothing more to hear. */
  async attend(gateway, state) {
    await this.#takeArrived(state);
    if (!this.#sawEnd && !this.#sawDeletion) await this.#connect(gateway);
  }

  async catchUp(gateway, state) {
    while (state.exists ? this.#place.after < state.head || this.#sawEnd !== state.closed : !this.#sawDeletion) {
      await this.#connect(gateway);
      await this.#takeNext(state);
    }
  }

  /** Takes all that a gateway before this one has sent, and what has come from this one. */
  async hearOut(gateway, state) {
    while (this.#visit && this.#visited !== gateway) await this.#takeNext(state, { bearsFault: true });
    await this.#takeArrived(state);
  }

  assertSawNoMoreThan(stored) {
    assert.ok(this.#place.after <= stored.head, `${this} saw an event that is lost`);
    assert.ok(!this.#sawEnd || stored.closed || !stored.exists, `${this} saw an end that is lost`);
    assert.ok(!this.#sawDeletion || !stored.exists, `${this} saw a deletion that is lost`);
  }

  leave() {
    this.#visit?.close();
    this.#visit = null;
  }

  async #connect(gateway) {
    this.#visit ??= await openReader(gateway, this.#transport, { stream: this.#stream, ...this.#place });
    this.#visited = gateway;
  }

  async #takeArrived(state) {
    while (this.#visit?.inbox.size > 0) await this.#takeNext(state);
  }

  async #takeNext(state, { bearsFault = false } = {}) {
    const { type, event, cursor, gap, detail } = await this.#visit.inbox.next(`news for ${this}`);
    if (event) {
      assert.equal(event.sequence, this.#place.after + 1, `${this} got ${event.sequence}`);
      assert.ok(event.payload === state.events[event.sequence - horizonOf(state) - 1], `${this} got what was not published`);
      this.#place.after = event.sequence;
    } else if (type === "end") {
      assert.ok(state.closed && cursor === state.head, `${this} got an end at ${cursor}`);
      this.#sawEnd = true;
    } else if (gap) {
      assert.ok(gap.deleted && !state.exists, `${this} got ${JSON.stringify(gap)}`);
      this.#sawDeletion = true;
    }
    if (["gap", "end", "error", "close"].includes(type)) this.leave();
    if (type === "error" && !bearsFault) throw new Interruption(`${this} got ${detail}`);
  }
}
