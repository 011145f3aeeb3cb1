// A subscriber of one stream or pattern, over SSE or WebSocket. It records everything that it receives, for checker.mjs.

import { setTimeout as pause } from "node:timers/promises";
import { Connection } from "../support/connection.mjs";
import { readEach } from "../support/transports.mjs";

export class Subscriber {
  /** A gap ends a segment and starts the next. Each is {after, events, gap}; see checker.mjs. */
  segments = [];
  newestId = -1;
  isSubscribed = false;
  #connection;
  #start; // The options with which the subscription resumes.
  #checkpoint = 0;
  #isClosed = false;

  /** `streams` lists the streams that it must receive. Without `match`, there is only one. */
  constructor({ name, gateway, usesSse, streams, match }) {
    Object.assign(this, { name, usesSse, streams, match });
    this.#connection = new Connection(gateway, { isDedicated: true });
    this.#beginSegment();
  }

  async run() {
    while (!this.#isClosed) {
      await readEach(this.#connection, this.usesSse ? "SSE" : "WebSocket", this.#request, (item) => this.#receive(item));
      await pause(100 + Math.random() * 400);
    }
  }

  close() {
    this.#isClosed = true;
    this.#connection.close();
  }

  /** After a gap, a stream is read again from the current cursor, which the caller must let replicate. Patterns start from 0. */
  saveCheckpoint() {
    if (!this.match) this.#checkpoint = this.#start.after;
  }

  cursorOf(stream) {
    const { after, events } = this.segments.at(-1);
    return events.get(stream).at(-1)?.sequence ?? after;
  }

  #beginSegment() {
    this.segments.push({ after: this.#checkpoint, events: new Map(this.streams.map((stream) => [stream, []])) });
    this.#start = { after: this.match ? "0" : this.#checkpoint };
  }

  get #request() {
    return { ...(this.match ? { match: this.match } : { stream: this.streams[0] }), ...this.#start };
  }

  #receive(item) {
    if (item.epoch && !this.match) this.#start.epoch ??= item.epoch;
    if (item.event) {
      const { streamId, sequence, payload: id, createdAtMs } = item.event;
      this.segments.at(-1).events.get(streamId).push({ sequence, id, createdAtMs });
      this.newestId = Math.max(this.newestId, id);
      this.#start.after = item.position ?? sequence;
    } else if (item.gap) {
      this.segments.at(-1).gap = { reason: item.gap.reason, at: Date.now() };
      this.#beginSegment();
      if (!this.usesSse) this.#connection.send({ ...this.#request, ref: 1 });
    } else if (item.type === "position") {
      this.isSubscribed = true;
      if (this.match) this.#start.after = item.position;
      else if (item.message.epoch) this.#start.epoch = item.message.epoch;
    } else if (item.type !== "open" && !item.isTransient) {
      throw new Error(`received ${JSON.stringify(item)}`);
    }
  }
}
