// Speaks to the client as `/replication` does, by requests that end. Event streams would stay open, and a browser opens but
// six connections to a gateway that speaks HTTP/1.1: the tabs after those would get no answer at all.

import { parseDuration } from "../../../client/src/duration.js";
import { queryOf } from "../../../client/src/http.js";
import { hasLostRows } from "../../../client/src/incomplete.js";
import { isSparse, viewOf } from "../../../client/src/view.js";
import type { View } from "../../../client/src/wire.js";
import { delay } from "../dom/schedule.js";
import { envelopesOf, type PageText, quotePayload, readPage } from "./event_text.js";
import { ask, problemOf, streamPath } from "./rest.js";
import type { Socket } from "./socket.js";

interface Asked extends View {
  readonly "@type": string;
  readonly stream: string;
  readonly ref: number;
  readonly after?: number;
  readonly last?: number;
  readonly from?: string;
  readonly latestThrough?: number;
  readonly epoch?: string;
  readonly search?: string;
  readonly allowLostRows?: boolean;
}

const pause = 1000; // Milliseconds between two looks at a stream that rests.
const pageLength = 1000;

const intervalOf = ({ conflate = "" }: View) =>
  Math.max(pause, 1000 * (parseDuration(conflate) ?? 0));

const isTable = ({ from, latestThrough }: Asked) =>
  from === "latest" || latestThrough !== undefined;

export class PolledSocket implements Socket {
  onopen: Socket["onopen"] = null;
  onmessage: Socket["onmessage"] = null;
  onclose: Socket["onclose"] = null;
  onerror: Socket["onerror"] = null;
  readonly #followed = new Map<string, AbortController>();

  constructor() {
    queueMicrotask(() => this.onopen?.());
  }

  send(text: string): void {
    const message = JSON.parse(text) as Asked;
    const { "@type": type, stream, ref } = message;
    if (type === "SubscriptionRequest") void this.#follow(message);
    if (type !== "Unsubscribe") return;
    this.#leave(stream);
    this.#tell({ "@type": "Unsubscribed", stream, ref });
  }

  close(): void {
    for (const stream of this.#followed.keys()) this.#leave(stream);
  }

  #leave(stream: string): void {
    this.#followed.get(stream)?.abort();
    this.#followed.delete(stream);
  }

  #tell(message: object): void {
    this.onmessage?.({ data: JSON.stringify(message) });
  }

  async #follow(asked: Asked): Promise<void> {
    const { stream } = asked;
    this.#leave(stream);
    const over = new AbortController();
    this.#followed.set(stream, over);
    try {
      await this.#read(asked, over.signal);
    } catch (error) {
      if (over.signal.aborted) return;
      this.close();
      this.onclose?.({ code: 1006, reason: error instanceof Error ? error.message : "" });
    }
  }

  /** Until it is left, or cannot go on: then that was told. */
  async #read(asked: Asked, signal: AbortSignal): Promise<void> {
    const { stream, ref } = asked;
    const first = await this.#ask(asked, signal);
    if (!first) return;
    const { epoch, after, latestThrough, incomplete, search } = first;
    this.#tell({
      "@type": "Subscribed",
      stream,
      epoch,
      after,
      latestThrough,
      incomplete,
      search,
      ref,
    });
    let isCaughtUp = false;
    for (let page: PageText | undefined = first; page && !signal.aborted; ) {
      this.#hand(asked, page);
      if (page.closed)
        return this.#tell({
          "@type": "StreamEnded",
          stream,
          ref,
          cursor: page.next,
          reason: page.reason,
        });
      const isAtEnd = page.next >= page.head;
      if (isAtEnd && !isCaughtUp) this.#tell({ "@type": "CaughtUp", stream, cursor: page.next });
      isCaughtUp ||= isAtEnd;
      if (isAtEnd) await delay(intervalOf(asked), signal);
      page = await this.#ask(nextRequest(asked, page), signal);
    }
  }

  #hand(asked: Asked, page: PageText): void {
    const { stream } = asked;
    const { events, next, head, stale = false } = page;
    for (const envelope of envelopesOf(events)) this.#pass(envelope);
    if (isSparse(asked)) this.#tell({ "@type": "Position", stream, cursor: next });
    // A stream stays stale for this reader until it has received all events of the repair.
    if (stale || next >= head) this.#tell({ "@type": "Staleness", stream, stale });
  }

  #pass(envelope: string): void {
    const event = quotePayload(envelope, 1);
    const { sequence } = JSON.parse(event) as { readonly sequence: number };
    this.onmessage?.({
      data: `{"@type":"ReplicationFrame","cursor":${sequence},"event":${event}}`,
    });
  }

  /** Undefined where the gateway refuses, which is told. */
  async #ask(asked: Asked, signal: AbortSignal): Promise<PageText | undefined> {
    const { stream, ref, after, last, from, latestThrough, epoch, search, allowLostRows } = asked;
    const start =
      after === undefined
        ? { last, from, search }
        : { after, latestThrough, allowLostRows, limit: pageLength };
    // Unlike a page, a long-poll reports gaps and accepts a stream that does not exist.
    const query = queryOf({ ...start, epoch, wait: 0, ...viewOf(asked) });
    const answer = await ask(streamPath(stream, `/events?${query}`), signal);
    const text = await answer.text();
    if (answer.ok) return readPage(text);
    const { code, message } = problemOf(answer.status, text);
    if (answer.status >= 500 || answer.status === 429) throw new Error(message);
    if (answer.status === 409) this.#tell({ ...JSON.parse(text), ref });
    else this.#tell({ "@type": "Error", type: code, detail: message, ref });
    return undefined;
  }
}

function nextRequest(asked: Asked, page: PageText): Asked {
  const { next, epoch, latestThrough = next } = page;
  return {
    ...asked,
    after: next,
    ...(epoch && { epoch }),
    ...(isTable(asked) && { latestThrough }),
    ...(hasLostRows(page) && { allowLostRows: true }),
  };
}
