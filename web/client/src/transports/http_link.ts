import { silenceMs, silenceTimeout } from "../connection/timeouts.js";
import { reasonOf } from "../errors.js";
import {
  type Confirms,
  eachForOneEvent,
  type Http,
  queryOf,
  readRefusal,
} from "../protocol/http.js";
import {
  type ClientMessage,
  encode,
  type Publish,
  type Request,
  type SaveOffset,
  type ServerMessage,
  topicOf,
} from "../protocol/wire.js";
import { startTimeout } from "../scheduling/timers.js";
import { presenceTtlSeconds } from "../writes/presence.js";
import { EventStreams, type EventStreamsHost } from "./event_streams.js";
import type { Link, LinkEnd, LinkEvents } from "./link.js";
import { Polls, type PollsHost } from "./polls.js";

export interface HttpLinkHost extends LinkEvents, EventStreamsHost, PollsHost {
  /** A request that the write shared has failed as a whole. The write must be sent again. */
  onUnsent?(ref: number): void;
}

type Write = Request & { readonly ref: number };

/** The limits of a request that publishes share. It passes a slow link, and the gateway accepts 256 messages. */
const groupLengthMax = 32_768;
const groupCountMax = 256;

/** The fields that mean the same in a message as in a plain HTTP publish. */
const sharedFields: Record<string, string> = {
  "@type": "string",
  stream: "string",
  payload: "string",
  key: "string",
  idempotencyKey: "string",
  ttl: "number",
  onExpiry: "object",
  isSnapshot: "boolean",
  tombstone: "boolean",
  ref: "number",
};

/** A write that cannot share a request is too long for any group. */
const lengthOf = (request: Request): number =>
  request["@type"] === "Publish" &&
  !/^\s|\s$/.test(`${request.idempotencyKey}`) && // A header loses these spaces.
  Object.entries(request).every(
    ([name, value]) => value === undefined || typeof value === sharedFields[name],
  )
    ? encode({ ...request, ref: 0 }).length
    : Infinity;

/** Translates the messages of a WebSocket to HTTP: SSE or polls for the subscriptions, and requests for the writes. */
export class HttpLink implements Link {
  readonly #http: Http;
  readonly #events: HttpLinkHost;
  readonly #streams: EventStreams | Polls;
  readonly #over = new AbortController();
  #lastWrite: Promise<void> = Promise.resolve();
  /** The writes of the next request. */
  #group: Write[] = [];
  #groupLength = 0;
  /** After a shared request has failed, this many writes are sent alone. An older gateway or a proxy rejects them all. */
  #writesAlone = 0;
  #groupFailures = 0;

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
        if (!this.canJoin(message)) this.#beginGroup();
        this.#group.push(message);
        this.#groupLength += lengthOf(message);
    }
  }

  canJoin(request: Request): boolean {
    const { length } = this.#group;
    return (
      length > 0 &&
      length < groupCountMax &&
      this.#writesAlone <= 0 &&
      this.#groupLength + lengthOf(request) <= groupLengthMax
    );
  }

  /** The requests follow each other, so that events are stored in the order in which they were published. */
  #beginGroup(): void {
    const group: Write[] = [];
    this.#group = group;
    this.#groupLength = 0;
    this.#lastWrite = this.#lastWrite.then(async () => {
      if (this.#group === group) this.#group = [];
      if (this.#over.signal.aborted) return;
      const cancel = startTimeout(silenceMs + this.#events.allowance.forUpload(), () =>
        this.#end(silenceTimeout),
      );
      await (group.length > 1 ? this.#writeGroup(group) : this.#write(group[0] as Write));
      cancel();
    });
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

  /** Each publish keeps its idempotency key, so it can be repeated alone, or on another link, whatever has happened. */
  async #writeGroup(group: readonly Write[]): Promise<void> {
    const { signal } = this.#over;
    const answer = await this.#http
      .ask<{ results: ServerMessage[] }>(`${this.#http.addresses.base}events/messages`, signal, {
        method: "POST",
        headers: { "Content-Type": "application/x-ndjson" },
        body: group.map((message) => encode(message)).join("\n"),
        confirms: ({ results }) => (results as unknown[]).length === group.length,
      })
      // An error has the results too, unless the request has failed as a whole.
      .catch((error) => error.results?.length === group.length && error);
    this.#groupFailures = answer ? 0 : this.#groupFailures + 1;
    this.#writesAlone = 4 ** this.#groupFailures - 1;
    group.forEach(({ ref }, index) => {
      if (answer) this.#tell({ ...answer.results[index], ref } as ServerMessage, 0);
      else if (!signal.aborted) this.#events.onUnsent?.(ref);
    });
  }

  async #write(message: Write): Promise<void> {
    this.#writesAlone -= 1;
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
    }
  }

  #publish({ stream, key, isSnapshot, close, tombstone, ...event }: Publish): Promise<Response> {
    const { idempotencyKey, ttl = event.untilDisconnect ? presenceTtlSeconds : undefined } = event;
    // A URL or a header would turn these into other texts, which unrelated events could share.
    for (const text of [key, idempotencyKey])
      if (typeof text === "object" || /[\ud800-\udfff]/u.test(`${text}`))
        throw new TypeError("key and idempotencyKey must be valid Unicode strings");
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
