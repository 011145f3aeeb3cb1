// A fresh stream on the server under test. Its payloads count, so that events are known whatever their numbers.

import { randomUUID } from "node:crypto";
import { eventsOf } from "./wire.mjs";

const vocabulary = "https://openfaster.org/streamld#";

export class Violation extends Error {}
export class Skipped extends Error {}

export function must(holds, otherwise) {
  if (!holds) throw new Violation(otherwise);
}

const short = (term) =>
  String(term)
    .replace(vocabulary, "")
    .replace(/^streamld:/, "");

/** JSON with StreamLD's terms in their short form; undefined for other text. */
export function parse(text) {
  const shorten = ([key, value]) => [short(key), key === "@type" ? short(value) : value];
  try {
    return JSON.parse(text, (_, value) => (value?.constructor === Object ? Object.fromEntries(Object.entries(value).map(shorten)) : value));
  } catch {
    return undefined;
  }
}

export class Probe {
  name = `conformance-${randomUUID()}`;
  count = 0;

  constructor(adapter, wire, binding) {
    Object.assign(this, { adapter, wire, binding });
  }

  async publish(count) {
    for (let i = 0; i < count; i += 1) await this.adapter.publish(this.name, { mark: `mark-${++this.count}` });
  }

  /** Five events, of which 4 and 5 are kept. */
  async age() {
    if (!this.adapter.trim) throw new Skipped("the adapter cannot trim");
    await this.publish(5);
    await this.adapter.trim(this.name, 3);
  }

  async link() {
    const resource = this.adapter.resource(this.name);
    const { status, headers } = await this.wire.request(resource);
    if (status >= 300) throw new Error(`GET ${resource}: ${status}`);
    const wanted = this.adapter.relations?.[this.binding] ?? vocabulary + this.binding;
    for (const [, target, parameters] of String(headers.link).matchAll(/<([^>]*)>((?:"[^"]*"|[^,"])*)/g)) {
      if (/;\s*rel\s*=\s*"?([^";]*)/i.exec(parameters)?.[1].split(/\s+/).includes(wanted)) return new URL(target, resource);
    }
    return undefined;
  }

  async subscribe(after) {
    const url = await this.link();
    if (!url) throw new Error("no endpoint is advertised");
    if (this.binding === "sse") {
      this.answer = await this.wire.request(url, { headers: { accept: "text/event-stream", "last-event-id": String(after) } });
      this.isEventStream = /^text\/event-stream/i.test(this.answer.headers["content-type"]);
      this.messages = this.isEventStream ? eventsOf(this.answer.stream) : [{ data: await this.answer.text() }].values();
    } else {
      const request = { "@type": "SubscriptionRequest", stream: this.adapter.resource(this.name), after };
      this.messages = await this.wire.websocket(url, this.adapter.join?.(this.name, after) ?? request);
    }
  }

  /** The next event or gap. Messages that StreamLD does not define are passed over. */
  async next() {
    for (;;) {
      const { done, value } = await this.messages.next();
      must(!done, "the subscription ended where an event or a GapSignal was due");
      const body = parse(this.adapter.unwrap?.(value.data) ?? value.data);
      const isRefusal = this.answer?.status === 409 && body?.constructor === Object;
      if (body?.["@type"] === "GapSignal" || body?.oldestAvailable !== undefined || isRefusal) return { gap: body };
      const mark = /mark-(\d+)/.exec(value.data);
      const envelope = body?.event ?? body ?? {};
      if (mark || envelope.sequence !== undefined) return { id: value.id, body, envelope, mark: Number(mark?.[1] ?? envelope.sequence) };
    }
  }

  /** Publishes a marker and reads up to it: what has not come by then is missing. */
  async readAll() {
    await this.publish(1);
    const events = [];
    while (events.at(-1)?.mark !== this.count) {
      const event = await this.next();
      must(!event.gap, "a GapSignal came although no event behind the cursor is gone");
      events.push(event);
    }
    return events;
  }

  async sample(after = 0) {
    await this.publish(4);
    await this.subscribe(after);
    return this.readAll();
  }
}
