// A subscriber of one stream or pattern, over SSE or WebSocket. It records everything that it receives, for checker.mjs.

import { setTimeout as pause } from "node:timers/promises";
import { isPassingError, Line, unexpected } from "../soak/line.mjs";
import { SseParser } from "../support/sse.mjs";

export class Subscriber {
  /** A gap ends a segment and starts the next. Each is {after, events, gap}; see checker.mjs. */
  segments = [];
  newestId = -1;
  isSubscribed = false;
  #line;
  #start; // The options with which the subscription resumes.
  #checkpoint = 0;
  #isClosed = false;

  /** `streams` lists the streams that it must receive. Without `match`, there is only one. */
  constructor({ name, gateway, usesSse, streams, match }) {
    Object.assign(this, { name, usesSse, streams, match });
    this.#line = new Line(gateway);
    this.#beginSegment();
  }

  async run() {
    while (!this.#isClosed) {
      await (this.usesSse ? this.#readSse() : this.#readWebSocket());
      await pause(100 + Math.random() * 400);
    }
  }

  close() {
    this.#isClosed = true;
    this.#line.cut();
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

  async #readSse() {
    const path = this.match ? `/events?match=${this.match}&` : `/streams/${this.streams[0]}/events?`;
    const parser = new SseParser(({ id, data }) => {
      if (id && !this.match) this.#start.epoch ??= id.split(".")[1];
      if (data) this.#receive(JSON.parse(data));
    });
    const options = { headers: { accept: "text/event-stream" }, onBytes: (bytes) => parser.feed(bytes) };
    const response = await this.#line.request("GET", `${path}safe=true&${new URLSearchParams(this.#start)}`, options);
    if (response && response.status !== 200) throw unexpected(response);
  }

  #readWebSocket() {
    const request = () => ({ ...(this.match ? { match: this.match } : { stream: this.streams[0] }), ...this.#start, ref: 1 });
    return this.#line.converse(request(), (message, socket) => {
      if (isPassingError(message)) return socket.close();
      this.#receive(message);
      if (message["@type"] === "GapSignal") socket.send(JSON.stringify(request()));
    });
  }

  #receive(message) {
    const type = message["@type"];
    if (type === "ReplicationFrame") {
      const { streamId, sequence, payload: id, createdAtMs } = message.event;
      this.segments.at(-1).events.get(streamId).push({ sequence, id, createdAtMs });
      this.newestId = Math.max(this.newestId, id);
      this.#start.after = message.position ?? sequence;
    } else if (type === "GapSignal") {
      this.segments.at(-1).gap = { reason: message.reason, at: Date.now() };
      this.#beginSegment();
    } else if (["Subscribed", "Position", "CaughtUp"].includes(type)) {
      this.isSubscribed = true;
      if (this.match) this.#start.after = message.position;
      else if (message.epoch) this.#start.epoch = message.epoch;
    } else {
      throw new Error(`received ${JSON.stringify(message)}`);
    }
  }
}
