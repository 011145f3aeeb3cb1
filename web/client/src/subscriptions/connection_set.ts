// Assigns a client's readers to connections. The gateway allows one subscription to a stream or pattern per connection,
// so a second reader begins on another one. Once it is live, it joins a reader with the same view. If the stream has
// many views, it joins one with a different view, and both then filter locally.

import { Connection } from "../connection/connection.js";
import { StreamldError } from "../errors.js";
import type { Reader } from "../reader.js";
import type { Settings } from "../transports.js";

/** Views are merged once a stream uses this many connections. SSE competes for a browser's six HTTP/1.1 connections. */
const mergeThresholds = { websocket: 16, sse: 4 };
/** How many filtered readers of a stream catch up at once. The others wait. */
const loadingMax = 16;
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
    for (const { subscriptions } of this.all) subscriptions.detach(reader);
    this.#admitWaiting(reader.topic);
  }

  /** Returns false if the reader has to wait. */
  #place(reader: Reader): boolean {
    const { topic } = reader;
    if (this.all.some(({ subscriptions }) => subscriptions.include(reader))) return true;
    if (
      reader.canMerge &&
      this.all.filter(({ subscriptions }) => subscriptions.isLoading(topic)).length >= loadingMax
    )
      return false;
    const free = this.all.find(({ subscriptions }) => subscriptions.hasRoomFor(topic));
    if (free || !globalThis.location || this.all.length < browserConnectionsMax) {
      (free ?? this.#connect()).subscriptions.attach(reader);
    } else {
      const detail =
        "too many different views of one stream or pattern; subscribe once, and pass the data on";
      // The caller does not have its subscription yet.
      queueMicrotask(() => reader.fail(new StreamldError("too-many-requests", detail)));
    }
    return true;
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
    const connection: Connection = new Connection(
      this.#settings,
      this.#onStatus,
      (reader, hasCaughtUp) => {
        if (this.#join(reader, connection) || (hasCaughtUp && this.#merge(reader, connection)))
          connection.subscriptions.detach(reader);
        if (hasCaughtUp) this.#admitWaiting(reader.topic);
      },
    );
    this.all.push(connection);
    return connection;
  }

  #join(reader: Reader, current: Connection): boolean {
    if (current.subscriptions.isMerged(reader.topic)) return false;
    return this.all
      .slice(0, this.all.indexOf(current))
      .some(({ subscriptions }) => subscriptions.adopt(reader));
  }

  #merge(reader: Reader, current: Connection): boolean {
    const { topic } = reader;
    if (current.subscriptions.isMerged(topic)) return false;
    const others = this.all.filter((one) => one !== current && one.subscriptions.has(topic));
    const mergeInto = ({ subscriptions }: Connection) => subscriptions.merge(reader);
    const merged = others.filter(({ subscriptions }) => subscriptions.isMerged(topic));
    const threshold = mergeThresholds[current.status.transport ?? "websocket"];
    const hasManyViews = merged.length > 0 || others.length + 1 >= threshold;
    return merged.some(mergeInto) || (hasManyViews && others.some(mergeInto));
  }
}
