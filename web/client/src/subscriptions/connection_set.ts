// Owns a client's connections, and assigns its readers to them as `place` decides.

import { Connection } from "../connection/connection.js";
import { StreamldError } from "../errors.js";
import type { Reader } from "../readers/reader.js";
import type { Settings } from "../transports/transports.js";
import { place } from "./placement.js";

/** Chromium allows 255 WebSockets. Further connections would fall back to SSE, and block all requests to the host. */
const browserConnectionsMax = 250;

export class ConnectionSet {
  readonly all: Connection[] = [];
  /** The connection for publishes and offsets. */
  readonly main: Connection;
  readonly #settings: Settings;
  readonly #onStatus: () => void;
  /** By topic, in the order of arrival. */
  readonly #waiting = new Map<string, Set<Reader>>();

  constructor(settings: Settings, onStatus: () => void) {
    this.#settings = settings;
    this.#onStatus = onStatus;
    this.main = this.#connect();
  }

  enter(reader: Reader): void {
    if (this.#place(reader)) return;
    const { topic } = reader;
    this.#waiting.set(topic, (this.#waiting.get(topic) ?? new Set<Reader>()).add(reader));
  }

  leave(reader: Reader): void {
    this.#waiting.get(reader.topic)?.delete(reader);
    reader.upstream?.remove(reader);
    this.#admitWaiting(reader.topic);
  }

  /** Returns false if the reader has to wait. */
  #place(reader: Reader, mayWiden = true): boolean {
    const facts = this.all.map(({ subscriptions, status }) => {
      const subscription = subscriptions.get(reader.topic);
      const { readers = [], isMerged = false } = subscription ?? {};
      const usesHttp = status.transport === "sse";
      return { subscription, readers, isMerged, usesHttp, isFull: subscriptions.isFull };
    });
    const [action, index] = place(reader, facts);
    const subscription = facts[index]?.subscription;
    if (action === "join") subscription?.join(reader);
    if (action === "widen" && mayWiden) subscription?.widen(reader);
    if (action === "connect") this.#subscribe(reader, index);
    return action !== "wait";
  }

  #subscribe(reader: Reader, index: number): void {
    if (index < browserConnectionsMax || !globalThis.location) {
      (this.all[index] ?? this.#connect()).subscriptions.add(reader);
    } else {
      const detail =
        "too many different views of one stream or pattern; subscribe once, and pass the data on";
      // The caller does not have its subscription yet.
      queueMicrotask(() => reader.fail(new StreamldError("too-many-requests", detail)));
    }
  }

  #admitWaiting(topic: string): void {
    if (!this.#waiting.has(topic)) return;
    queueMicrotask(() => {
      const waiting = this.#waiting.get(topic) ?? new Set();
      for (const reader of waiting) {
        if (!this.#place(reader)) return;
        waiting.delete(reader);
      }
      this.#waiting.delete(topic);
    });
  }

  #connect(): Connection {
    const connection = new Connection(this.#settings, this.#onStatus, (reader, hasCaughtUp) => {
      // This runs for each live event. Only a reader on another connection than the first can then move.
      if (hasCaughtUp || connection !== this.main) this.#place(reader, hasCaughtUp);
      if (hasCaughtUp) this.#admitWaiting(reader.topic);
    });
    this.all.push(connection);
    return connection;
  }
}
