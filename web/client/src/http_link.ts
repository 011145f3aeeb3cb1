import { reasonOf } from "./errors.js";
import { EventStreams, type EventStreamsHost } from "./event_streams.js";
import { type Confirms, eachForOneEvent, type Http, queryOf, readRefusal } from "./http.js";
import type { Link, LinkEnd, LinkEvents } from "./link.js";
import { Polls, type PollsHost } from "./polls.js";
import { presenceTtlSeconds } from "./presence.js";
import { silenceMs, silenceTimeout } from "./timeouts.js";
import { startTimeout } from "./timers.js";
import {
  type ClientMessage,
  type Publish,
  type SaveOffset,
  type ServerMessage,
  topicOf,
} from "./wire.js";

export type HttpLinkHost = LinkEvents & EventStreamsHost & PollsHost;

/** Translates the messages of a WebSocket to HTTP: SSE or polls for the subscriptions, and a request for each write. */
export class HttpLink implements Link {
  readonly isSerial = true;
  readonly #http: Http;
  readonly #events: HttpLinkHost;
  readonly #streams: EventStreams | Polls;
  readonly #over = new AbortController();
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(http: Http, polls: boolean, events: HttpLinkHost) {
    this.#http = http;
    this.#events = events;
    this.#streams = new (polls ? Polls : EventStreams)(http, {
      ...events,
      onMessage: (message, size) => this.#tell(message, size),
      onEnd: (end) => this.#end(end),
    });
    // A proxy can hold a large first page for longer than a link may take to open. Any small response ends that wait.
    if (polls)
      http
        .send(`${http.addresses.base}healthz`, {
          method: "HEAD",
          mode: "no-cors",
          signal: this.#over.signal,
        })
        .then(events.onAlive, () => {});
    queueMicrotask(() => {
      if (!this.#over.signal.aborted) events.onReady();
    });
  }

  send(message: ClientMessage): void {
    switch (message["@type"]) {
      case "SubscriptionRequest":
        void this.#streams.follow(message);
        break;
      case "Unsubscribe":
        this.#streams.leave(topicOf(message));
        break;
      case "Authenticate":
        this.#http.token = message.token;
        if (this.#streams instanceof EventStreams) this.#streams.reopen();
        break;
      default:
        // One after the other, so that events are stored in the order in which they were published.
        this.#lastWrite = this.#lastWrite.then(() => this.#write(message));
    }
  }

  close(): void {
    this.#over.abort();
    this.#streams.close();
  }

  #tell(message: ServerMessage, size: number): void {
    if (!this.#over.signal.aborted) this.#events.onMessage(message, size);
  }

  #end(end: LinkEnd): void {
    if (this.#over.signal.aborted) return;
    this.close();
    this.#events.onEnd(end);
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
      this.#tell({ "@type": "Error", type: "invalid-parameter", detail: `${error}`, ref }, 0);
      return;
    }
    const cancel = startTimeout(silenceMs + this.#events.allowance.forUpload(), () =>
      this.#end(silenceTimeout),
    );
    try {
      const response = await answer;
      const confirms: Confirms = (body) =>
        isPublish
          ? (body.sequence ?? body.last ?? (!message.payload && body.closed))
          : "advanced" in body;
      const confirmation = await this.#http.readConfirmation(response, this.#over.signal, confirms);
      if (!confirmation) {
        const isGap =
          !isPublish &&
          response.status === 409 &&
          response.headers.get("Content-Type") === "application/json";
        this.#tell(
          isGap ? { ...(await response.json()), ref } : await readRefusal(response, ref),
          0,
        );
        return;
      }
      const told = {
        ...confirmation,
        "@type": isPublish ? "Published" : "OffsetSaved",
        replayed: response.headers.has("Idempotency-Replayed"),
        ref,
      };
      this.#tell(told as ServerMessage, 0);
    } catch (error) {
      this.#end({ reason: reasonOf(error) });
    } finally {
      cancel();
    }
  }

  #publish({ stream, key, isSnapshot, close, tombstone, ...event }: Publish): Promise<Response> {
    const { idempotencyKey, ttl = event.untilDisconnect ? presenceTtlSeconds : undefined } = event;
    const each = eachForOneEvent(event.contentType);
    const expiry = { ttl, "on-expiry": JSON.stringify(event.onExpiry) };
    const query = queryOf({ key, ...expiry, each, snapshot: isSnapshot, close, tombstone });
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

  #saveOffset({
    stream = "",
    match,
    consumer,
    offset,
    epoch,
    position,
  }: SaveOffset): Promise<Response> {
    const { addresses } = this.#http;
    const url =
      match === undefined
        ? addresses.find("consumer", { stream, consumer })
        : `${addresses.base}consumers/${encodeURIComponent(consumer)}?${queryOf({ match })}`;
    return this.#http.send(url, {
      method: "PUT",
      body: JSON.stringify({ offset, epoch, position }),
      signal: this.#over.signal,
    });
  }
}
