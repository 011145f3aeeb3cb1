import type { Addresses } from "./addresses.js";
import { reasonOf } from "./errors.js";
import { EventStreams, type EventStreamsHost } from "./event_streams.js";
import { eachForOneEvent, Http, queryOf, readRefusal } from "./http.js";
import type { Link, LinkEvents } from "./link.js";
import { presenceTtlSeconds } from "./presence.js";
import {
  type ClientMessage,
  type Publish,
  type SaveOffset,
  type ServerMessage,
  topicOf,
} from "./wire.js";

export interface HttpAccess {
  readonly addresses: Addresses;
  readonly fetch: typeof fetch;
  readonly ticket: EventStreamsHost["ticket"];
}

/** Speaks the messages of a WebSocket over plain HTTP: event streams for the subscriptions, a request for each of the rest. */
export class HttpLink implements Link {
  readonly #http: Http;
  readonly #events: LinkEvents;
  readonly #streams: EventStreams;
  readonly #over = new AbortController();
  #lastWrite: Promise<void> = Promise.resolve();

  constructor({ addresses, fetch, ticket }: HttpAccess, events: LinkEvents) {
    this.#http = new Http(addresses, fetch);
    this.#events = events;
    this.#streams = new EventStreams(this.#http, {
      ticket,
      onAlive: events.onAlive,
      onMessage: (message, size) => this.#tell(message, size),
      onEnd: (reason, retryAfter) => this.#end(reason, retryAfter),
    });
    queueMicrotask(() => {
      if (!this.#over.signal.aborted) events.onReady();
    });
  }

  send(message: ClientMessage): void {
    switch (message["@type"]) {
      case "SubscriptionRequest":
        this.#streams.follow(message);
        break;
      case "Unsubscribe":
        this.#streams.leave(topicOf(message));
        break;
      case "Authenticate":
        this.#http.token = message.token;
        break;
      default:
        // One after the other, so that events are stored in the order in which they were published.
        this.#lastWrite = this.#lastWrite.then(() => this.#write(message));
    }
  }

  /** The gateway gives a sign of life by itself. */
  probe(): boolean {
    return false;
  }

  close(): void {
    this.#over.abort();
    this.#streams.close();
  }

  #tell(message: ServerMessage, size: number): void {
    if (!this.#over.signal.aborted) this.#events.onMessage(message, size);
  }

  #end(reason: string, retryAfter?: number): void {
    if (this.#over.signal.aborted) return;
    this.close();
    this.#events.onEnd({ reason, retryAfter });
  }

  async #write(message: (Publish | SaveOffset) & { readonly ref: number }): Promise<void> {
    if (this.#over.signal.aborted) return;
    const { ref } = message;
    const isPublish = message["@type"] === "Publish";
    let answer: Promise<Response>;
    try {
      answer = isPublish ? this.#publish(message) : this.#saveOffset(message);
    } catch (error) {
      // No link could send it: a path or a header cannot have such characters.
      const detail = `${error}`;
      this.#tell({ "@type": "Error", type: "invalid-parameter", detail, ref }, 0);
      return;
    }
    try {
      const response = await answer;
      this.#events.onAlive();
      if (!response.ok) {
        this.#tell(await readRefusal(response, ref), 0);
        return;
      }
      const told = {
        ...(await response.json()),
        "@type": isPublish ? "Published" : "OffsetSaved",
        replayed: response.headers.has("Idempotency-Replayed"),
        ref,
      };
      this.#tell(told as ServerMessage, 0);
    } catch (error) {
      this.#end(reasonOf(error));
    }
  }

  #publish({ stream, key, isSnapshot, close, tombstone, ...event }: Publish): Promise<Response> {
    const { idempotencyKey, ttl = event.untilDisconnect ? presenceTtlSeconds : undefined } = event;
    const each = eachForOneEvent(event.contentType);
    const query = queryOf({ key, ttl, each, snapshot: isSnapshot, close, tombstone });
    return this.#http.send(`${this.#http.addresses.find("events", { stream })}?${query}`, {
      method: "POST",
      headers: {
        "Content-Type": event.contentType ?? "application/json",
        ...(idempotencyKey !== undefined && { "Idempotency-Key": idempotencyKey }),
      },
      body: event.payload ?? null,
      signal: this.#over.signal,
    });
  }

  #saveOffset({ stream = "", match, consumer, offset, position }: SaveOffset): Promise<Response> {
    const { addresses } = this.#http;
    const url =
      match === undefined
        ? addresses.find("consumer", { stream, consumer })
        : `${addresses.base}consumers/${encodeURIComponent(consumer)}?${queryOf({ match })}`;
    return this.#http.send(url, {
      method: "PUT",
      body: JSON.stringify({ offset, position }),
      signal: this.#over.signal,
    });
  }
}
