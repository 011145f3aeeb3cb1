// Loads a long backlog as a compressed range, because a browser pays for each WebSocket message.
//
// The range supplies only events and the losses at its start. However it ends, the readers then subscribe again from
// their cursor, as after a reconnect. Gaps, errors, staleness and the end of the stream therefore always come
// from the socket.

import { addLosses, hasLostRows, noticeOf } from "../protocol/incomplete.js";
import { isSparse, viewOf } from "../protocol/view.js";
import type {
  ClientMessage,
  Envelope,
  GapSignal,
  Refusal,
  ServerMessage,
  StreamNews,
  Subscribed,
  SubscriptionRequest,
} from "../protocol/wire.js";
import type { Ranges } from "../transports/ranges.js";

/** Fewer events do not repay the additional round trips. */
const bulkEventsMin = 2000;
/** The number of events from which the length of a filtered backlog or a table is estimated. */
const sampleEvents = 100;

export interface BacklogHost {
  send(message: ClientMessage): void;
  deliver(news: StreamNews, size: number): void;
  /** Cancels the backlog, and subscribes on the socket from where the readers are. */
  resume(): void;
}

/** A pattern's range has no positions, conflation would restart, and the gateway lists a consumer by its request. */
export const suitsRange = ({ match, conflate, consumer }: SubscriptionRequest): boolean =>
  (match ?? conflate ?? consumer) === undefined;

/** Follows one subscription request until it has caught up. */
export class Backlog {
  readonly #request: SubscriptionRequest;
  readonly #ranges: Ranges;
  readonly #host: BacklogHost;
  readonly #cancelled = new AbortController();
  /** True if the sequence numbers must be consecutive. */
  readonly #isDense: boolean;
  #phase: "socket" | "unsubscribing" | "range" = "socket";
  /** True while the gateway has answered only a substitute for the request, which the readers must not see. */
  #isProbe = false;
  #answer: Subscribed | undefined;
  /** The last event delivered, or the start. */
  #cursor = 0;
  /** The share of the sequence numbers that had an event in the last sample. A table is denser near the head. */
  #density = 0;
  #sample = { after: 0, events: 0 };

  constructor(request: SubscriptionRequest, ranges: Ranges, host: BacklogHost) {
    this.#request = request;
    this.#ranges = ranges;
    this.#host = host;
    this.#isDense =
      !isSparse(request) &&
      !request.removals &&
      request.from !== "latest" &&
      request.latestThrough === undefined;
  }

  get isDownloading(): boolean {
    return this.#phase === "range";
  }

  /**
   * The gateway can send megabytes before an Unsubscribe reaches it. Where possible, the first request is therefore a
   * probe that reveals the length of the backlog, but selects few events.
   */
  start(): void {
    const request = this.#request;
    const { after, last, since, from, epoch } = request;
    const starts = [after, last, since, from, epoch].filter((value) => value !== undefined);
    const mayBeLong =
      after === 0 || !!since || (Number.isSafeInteger(last) && Number(last) > bulkEventsMin);
    this.#isProbe = this.#isDense && starts.length === 1 && mayBeLong;
    if (!this.#isProbe) this.#host.send(request);
    else if (!since) this.#host.send({ ...request, after: undefined, last: bulkEventsMin });
    else {
      this.#host.send({ ...request, keyPrefix: "streamld:probe" });
      this.#unsubscribeIfLong();
    }
  }

  cancel(): void {
    this.#cancelled.abort();
  }

  /** Examines a message about the stream. Returns true if the readers must not receive it. */
  intercept(message: ServerMessage): boolean {
    const type = message["@type"];
    if (type === "ReplicationFrame") {
      if (!this.#answer || this.#isProbe) return true;
      this.#advance(message.cursor);
    } else if (!("ref" in message) || message.ref !== this.#request.ref) {
      return false;
    }
    if (type === "Error" || type === "GapSignal") return this.#retryWithoutProbe(message);
    if (type === "Subscribed") this.#accept(message as Subscribed);
    if (type === "Unsubscribed") void this.#load();
    this.#unsubscribeIfLong();
    return this.#isWithheld(type);
  }

  /** After an Unsubscribe, only the next subscription may report the head or the end. */
  #isWithheld(type: string): boolean {
    return (
      this.#isProbe || (this.#phase !== "socket" && ["CaughtUp", "StreamEnded"].includes(type))
    );
  }

  /** The probe has other options than the request, so its failure says nothing about that. */
  #retryWithoutProbe(failure: Refusal | GapSignal): boolean {
    const mustRetry = this.#isProbe && (!("type" in failure) || failure.type.startsWith("invalid"));
    if (mustRetry) this.#host.resume();
    return mustRetry;
  }

  get #isLong(): boolean {
    const { head = 0, epoch } = this.#answer ?? {};
    return !!epoch && (head - this.#cursor) * (this.#isDense ? 1 : this.#density) >= bulkEventsMin;
  }

  #advance(cursor: number): void {
    this.#cursor = cursor;
    if (++this.#sample.events < sampleEvents) return;
    this.#density = sampleEvents / (cursor - this.#sample.after);
    this.#sample = { after: cursor, events: 0 };
  }

  #accept(answer: Subscribed): void {
    const { since, last } = this.#request;
    const { after, head = Infinity } = answer;
    this.#answer = answer;
    this.#cursor = this.#sample.after = after;
    // The request can reach beyond a compacted range, to trimmed events that the probe does not report.
    if (answer.incomplete?.includes("compacted")) return;
    // If the newest events are the entire backlog, the probe is the requested subscription.
    if (!since && (after === 0 || (last && head - after < bulkEventsMin))) this.#isProbe = false;
  }

  /** Also ends a probe. */
  #unsubscribeIfLong(): void {
    if (this.#phase !== "socket" || !(this.#isProbe || this.#isLong)) return;
    const { stream, ref } = this.#request;
    this.#phase = "unsubscribing";
    this.#host.send({ "@type": "Unsubscribe", stream, ref });
  }

  async #load(): Promise<void> {
    const answer = this.#answer;
    if (!answer) return; // The request has failed.
    this.#phase = "range";
    if (this.#isLong) await this.#download(answer);
    else if (this.#isProbe && this.#request.since) this.#host.deliver(answer, 0);
    if (!this.#cancelled.signal.aborted) this.#host.resume();
  }

  /**
   * A range with `after=0` skips events that were trimmed before it started; any other trim ends it. If the sequence
   * numbers cannot show such a hole, the range must begin by repeating the last event delivered.
   */
  #download(answer: Subscribed): Promise<void> {
    const request = this.#request;
    const { stream, epoch, head = 0, latestThrough = request.latestThrough } = answer;
    const { signal } = this.#cancelled;
    if (this.#isProbe && !request.since) this.#cursor = Math.max(head - (request.last ?? head), 0);
    let mustRepeat = !this.#isDense;
    // The gateway must judge `last` itself, because a cursor could precede the stream's creation.
    const last = this.#isProbe ? request.last : undefined;
    const query = {
      ...(last ? { last } : { after: this.#cursor - Number(mustRepeat) }),
      ...(hasLostRows(answer) && { allowLostRows: true }),
      epoch,
      latestThrough,
      ...viewOf(request),
    };
    return this.#ranges.read(stream, query, signal, (event, size, headers) => {
      if (event.streamId !== stream) return false;
      if (!mustRepeat) return this.#deliver(answer, event, size, headers);
      mustRepeat = false;
      return event.sequence === this.#cursor;
    });
  }

  #deliver(answer: Subscribed, event: Envelope, size: number, headers: Headers): boolean {
    const { sequence } = event;
    if (!(sequence > this.#cursor)) return false;
    // `since` and `last` start at the first event that is still available.
    if (this.#isProbe && this.#request.after !== 0) this.#cursor = sequence - 1;
    if (this.#isDense && sequence !== this.#cursor + 1) return false;
    if (this.#isProbe) {
      const incomplete = addLosses(answer.incomplete, noticeOf(headers));
      this.#host.deliver({ ...answer, after: this.#cursor, incomplete }, 0);
    }
    this.#isProbe = false;
    this.#cursor = sequence;
    this.#host.deliver({ "@type": "ReplicationFrame", cursor: sequence, event }, size);
    return true;
  }
}
