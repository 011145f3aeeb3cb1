// Records what one reader receives and what it is told, in the same form for all readers.

import assert from "node:assert/strict";

export class Observation {
  /** @type {{stream: string, sequence: number, key?: string, id?: number}[]} A tombstone or removal has no `id`. */
  events = [];
  /** @type {string[]} The reasons at the start of the read. */
  reasons = [];
  /** @type {string[]} The reasons of later pages and signals. */
  laterReasons = [];
  /** @type {{stream?: string, reason?: string}[]} */
  gaps = [];
  hasStarted = false;
  /** True if a gap ended the read. */
  hasStopped = false;
  /** @type {string | undefined} Set if the read must be repeated to continue its search. */
  search;
  /** @type {Error | undefined} */
  error;
  #request;
  #unfinished;

  /** @param {import("./model.mjs").Request} request */
  constructor(request) {
    this.#request = request;
    this.#unfinished = new Set(request.streams);
  }

  /** A subscriber reads until it has the final event of each stream. */
  get isDone() {
    return this.hasStopped || this.#unfinished.size === 0 || Boolean(this.search ?? this.error);
  }

  /** Records the start of a response or subscription. */
  notice(reasons = [], search = undefined) {
    if (search && this.#request.continuesSearch) this.search = search;
    if (this.search) return;
    if (this.hasStarted) this.laterReasons = [...new Set([...this.laterReasons, ...reasons])];
    else this.reasons = [...reasons];
    this.hasStarted = true;
  }

  /** Readers that get only payloads pass only `payload`, which repeats the other fields. */
  event({ payload, streamId = payload?.stream, stream = streamId, sequence = payload.sequence, key = payload?.name }) {
    if (this.hasStopped) return;
    assert.ok(this.#request.streams.includes(stream), `an event of ${stream}`);
    this.events.push({ stream, sequence, key, id: payload?.id });
    if (payload?.isFinal) this.#unfinished.delete(stream);
  }

  /** Records a gap. A pattern continues after a gap in one of its streams. */
  gap({ stream, reason } = {}) {
    if (this.hasStopped) return;
    this.gaps.push({ stream, reason });
    this.hasStopped = !this.#request.match || !stream;
  }

  /** Records an event or a signal in its wire format. */
  record(message) {
    const type = message["@type"];
    assert.notEqual(type, "Error", message.detail);
    if (type === undefined) this.event(message);
    if (type === "ReplicationFrame") this.event(message.event);
    if (type === "GapSignal") this.gap(message);
    if (type === "Staleness" && message.stale) this.notice(["stale"]);
  }
}
