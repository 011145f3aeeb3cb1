// Publishes events in one request whose body is sent while it is being produced.

import { type Confirms, type Http, queryOf } from "../protocol/http.js";
import { toJson } from "../protocol/wire.js";
import { nextTask } from "../scheduling/timers.js";
import type { PublishEachOptions, PublishedRange } from "../types.js";

export type PublishSource = AsyncIterable<unknown> | Iterable<unknown> | Response;

const ndjson = "application/x-ndjson";

// To be able to follow a redirect, fetch would keep a copy of the entire body.
const upload = { method: "POST", duplex: "half", redirect: "error", window: null } as const;

export async function publishEach(
  http: Http,
  stream: string,
  source: PublishSource,
  { key, ttl, onExpiry, close, idempotencyKey, signal }: PublishEachOptions,
  endings: readonly AbortSignal[],
): Promise<PublishedRange> {
  const query = queryOf({ each: "line", key, ttl, "on-expiry": JSON.stringify(onExpiry), close });
  const url = `${http.addresses.find("events", { stream })}?${query}`;
  // A fetch without streaming uploads converts the body to the text "[object ReadableStream]".
  if (new Request(url, { ...upload, body: new ReadableStream() }).headers.has("Content-Type"))
    throw new TypeError("fetch cannot stream a request here; call publish for each event");
  const { contentType, bytes } = contentOf(source);
  const headers = {
    "Content-Type": contentType,
    ...(idempotencyKey && { "Idempotency-Key": idempotencyKey }),
  };
  const chunks = bytes.getReader();
  const stop = new AbortController();
  stop.signal.onabort = () => chunks.cancel().catch(() => {});
  const abort = (event: Event) => stop.abort((event.target as AbortSignal).reason);
  try {
    for (const cause of [signal, ...endings]) {
      cause?.throwIfAborted();
      cause?.addEventListener("abort", abort);
    }
    const body = await bodyOf(chunks, stop);
    const confirms: Confirms = (range) => range.stream && "count" in range;
    return await http.ask(url, stop.signal, { ...upload, headers, body, confirms });
  } catch (error) {
    throw stop.signal.reason ?? error;
  } finally {
    for (const cause of [signal, ...endings]) cause?.removeEventListener("abort", abort);
    stop.abort(); // Cancels the source if the gateway responded before its end.
  }
}

function contentOf(source: PublishSource) {
  if (!("ok" in source)) return { contentType: ndjson, bytes: linesOf(source) };
  if (!source.ok) throw new TypeError(`the source has HTTP status ${source.status}`);
  return {
    contentType: source.headers.get("Content-Type") ?? ndjson,
    bytes: source.body ?? linesOf([]),
  };
}

/** If the source fails, `stop` is aborted with its error. */
async function bodyOf(chunks: ReadableStreamDefaultReader<Uint8Array>, stop: AbortController) {
  // Node sends the headers with the first chunk, and the gateway closes a connection that stays silent before them.
  const first = await chunks.read();
  const pass = (body: ReadableStreamDefaultController, { done, value }: typeof first) => {
    // A canceled source also reports `done`, but the gateway must not see a complete body.
    if (stop.signal.aborted) return;
    if (done) body.close();
    else body.enqueue(value);
  };
  let count = 0;
  return new ReadableStream({
    start: (body) => pass(body, first),
    async pull(body) {
      // A source that never waits would block the event loop, and hide an early error response.
      if (++count % 256 === 0) await nextTask();
      await chunks.read().then(
        (chunk) => pass(body, chunk),
        (error) => stop.abort(error),
      );
    },
  });
}

function linesOf(payloads: Exclude<PublishSource, Response>): ReadableStream<Uint8Array> {
  const lines = (async function* () {
    for await (const payload of payloads) {
      if (payload instanceof Uint8Array)
        throw new TypeError(
          "the source yields bytes; pass the Response instead of its body, or wrap it in a Response with a Content-Type",
        );
      yield new TextEncoder().encode(`${toJson(payload)}\n`);
    }
  })();
  return new ReadableStream({
    pull: (body) =>
      lines.next().then(({ done, value }) => (done ? body.close() : body.enqueue(value))),
    cancel: async () => void (await lines.return()),
  });
}
