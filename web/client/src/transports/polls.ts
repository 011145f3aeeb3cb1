// Subscriptions by polling, for proxies that forward only complete responses. A poll does not wait for events, because a
// browser has only six HTTP/1.1 connections for all tabs. Each one resumes its subscription, as after a reconnect.

import { silenceMs, silenceTimeout, type TransferAllowance } from "../connection/timeouts.js";
import { reasonOf } from "../errors.js";
import { parseDuration } from "../protocol/duration.js";
import { type Http, queryOf, readRefusal, readText } from "../protocol/http.js";
import type { EventPage } from "../protocol/records.js";
import { type ServerMessage, type SubscriptionRequest, topicOf } from "../protocol/wire.js";
import { type Cancel, watchdog } from "../scheduling/timers.js";
import type { LinkEvents } from "./link.js";

export interface PollsHost extends Omit<LinkEvents, "onReady"> {
  readonly allowance: TransferAllowance;
}

/** The response to `format=messages`. */
interface MessagePage extends Pick<EventPage, "incomplete"> {
  readonly after: string;
  readonly access?: string;
  readonly messages: readonly ServerMessage[];
  readonly next: string;
  readonly caughtUp: boolean;
}

const intervalMs = 1000;
/** Limits a connection with many subscriptions to 20 polls per second. */
const intervalPerTopicMs = 50;
const pageEvents = 1000;

export class Polls {
  readonly #http: Http;
  readonly #host: PollsHost;
  readonly #topics = new Map<string, Cancel>();

  constructor(http: Http, host: PollsHost) {
    this.#http = http;
    this.#host = host;
  }

  async follow(request: SubscriptionRequest): Promise<void> {
    const { stream, match, conflate = "" } = request;
    const topic = topicOf(request);
    const poll = new AbortController();
    const watch = watchdog(() => this.#host.onEnd(silenceTimeout));
    const onProgress = () => watch(silenceMs + this.#host.allowance.total());
    let pause: ReturnType<typeof setTimeout>;
    this.leave(topic);
    this.#topics.set(topic, () => {
      poll.abort();
      clearTimeout(pause);
    });
    try {
      onProgress();
      const [messages, size] = await this.#read(request, poll.signal, onProgress).finally(watch);
      for (const message of messages) {
        if (!poll.signal.aborted) this.#host.onMessage(message, size / messages.length);
      }
      if (poll.signal.aborted) return;
      const next = () => this.#host.onMessage({ "@type": "PollDue", stream, match }, 0);
      const interval = Math.max(
        intervalMs,
        intervalPerTopicMs * this.#topics.size,
        1000 * (parseDuration(conflate) ?? 0),
      );
      const last = messages.at(-1)?.["@type"];
      if (last === "Position") next();
      else if (last === "CaughtUp") pause = setTimeout(next, interval);
      else this.leave(topic);
    } catch (error) {
      if (!poll.signal.aborted) this.#host.onEnd({ reason: reasonOf(error) });
    }
  }

  leave(topic: string): void {
    this.#topics.get(topic)?.();
    this.#topics.delete(topic);
  }

  close(): void {
    for (const topic of this.#topics.keys()) this.leave(topic);
  }

  /** Returns what a WebSocket would have sent, and the size of its text. */
  async #read(
    request: SubscriptionRequest,
    signal: AbortSignal,
    onProgress: () => void,
  ): Promise<[ServerMessage[], number]> {
    const { ref, match } = request;
    let url: string;
    try {
      url = this.#urlOf(request);
    } catch (error) {
      // A name that no URL can contain must not end the other subscriptions.
      return [[{ "@type": "Error", type: "invalid-parameter", detail: `${error}`, ref }], 0];
    }
    const response = await this.#http.send(url, { signal });
    if (response.status === 409) return [[{ ...(await response.json()), ref }], 0];
    if (!response.ok) return [[await readRefusal(response, ref)], 0];
    const text = await readText(response, onProgress);
    const page = this.#http.parse(text);
    const messages =
      match === undefined
        ? streamMessages(page as EventPage, ref)
        : patternMessages(page as MessagePage, match, ref);
    return [messages, text.length];
  }

  /** With `wait`, a page reports gaps, and accepts a stream that does not exist yet. */
  #urlOf({ "@type": _, ref, stream = "", ...options }: SubscriptionRequest): string {
    const { addresses } = this.#http;
    // The reader decides whether a trimmed snapshot is a gap, as on the other transports.
    const strict = options.from === "snapshot" ? false : undefined;
    const query = queryOf({ ...options, strict, wait: 0 });
    if (options.match !== undefined)
      return `${addresses.base}events?${query}&limit=${pageEvents}&format=messages`;
    // A reader can stop after any row and then needs `latestThrough`, which the last page of a table omits.
    const limit = options.from === "latest" ? 1 : pageEvents;
    return `${addresses.find("events", { stream })}?${query}&limit=${limit}`;
  }
}

function streamMessages(page: EventPage, ref: number): ServerMessage[] {
  const { stream, next: cursor, stale, reason } = page;
  const messages: ServerMessage[] = [{ ...page, "@type": "Subscribed", ref }];
  if (stale) messages.push({ "@type": "Staleness", stream, stale });
  for (const event of page.events)
    messages.push({ "@type": "ReplicationFrame", cursor: event.sequence, event });
  messages.push({ "@type": cursor < page.head ? "Position" : "CaughtUp", stream, cursor });
  if (page.closed)
    messages.push({ "@type": "StreamEnded", stream, cursor, ref, ...(reason && { reason }) });
  return messages;
}

function patternMessages(page: MessagePage, match: string, ref: number): ServerMessage[] {
  const start = { match, position: page.after };
  const messages: ServerMessage[] = [{ ...page, ...start, "@type": "Subscribed", ref }];
  if (page.incomplete?.includes("stale"))
    messages.push({ ...start, "@type": "Staleness", stale: true });
  return [
    ...messages,
    ...page.messages,
    { "@type": page.caughtUp ? "CaughtUp" : "Position", match, position: page.next },
  ];
}
