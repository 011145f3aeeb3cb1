// Publishes to many streams with POST /events. Every attempt has the same body and idempotency key.

import { type Backoff, retryDelay } from "./backoff.js";
import { type StreamldError, willPass } from "./errors.js";
import type { Http } from "./http.js";
import { uploadMs } from "./timeouts.js";
import type { AddressedEvent, PublishedBatch } from "./types.js";
import { toJson } from "./wire.js";

interface Attempts {
  readonly ask: <Result>(work: (http: Http) => Promise<Result>) => Promise<Result>;
  readonly retry: Backoff;
  /** Each of these ends the call. */
  readonly signals: readonly (AbortSignal | undefined)[];
}

const attemptTimeout = 60_000;

export async function publishMany(
  events: Iterable<AddressedEvent>,
  idempotencyKey: string,
  { ask, retry, signals }: Attempts,
): Promise<PublishedBatch[]> {
  const body = Array.from(events, ({ stream, ...fields }) => {
    if (!stream) throw new TypeError("an event has no `stream`");
    return toJson({ ...fields, streamId: stream }); // The gateway rejects unknown fields.
  }).join("\n");
  if (!body) return [];
  // An invalid key must throw here, where it is not mistaken for a network error.
  const headers = new Headers({
    "Content-Type": "application/x-ndjson",
    "Idempotency-Key": idempotencyKey,
  });
  const post = { method: "POST", headers, body };
  for (let failures = 0; ; failures++) {
    const timeout = attemptTimeout + uploadMs(body) * (failures + 1);
    const answer = await limited(timeout, signals, (signal) =>
      ask((http) =>
        http.ask<{ results: PublishedBatch[] }>(`${http.addresses.base}events`, signal, post),
      ).catch((error: StreamldError) => {
        if (error.code !== "unreachable" && !willPass(error.code)) throw error;
      }),
    );
    if (answer) return answer.results;
    await limited(retryDelay(failures, retry, Math.random()), signals);
  }
}

/** Waits for `work`, if there is any. Resolves to undefined after `delay`, and rejects if a signal aborts first. */
function limited<Result>(
  delay: number,
  signals: Attempts["signals"],
  work?: (signal: AbortSignal) => Promise<Result>,
): Promise<Result | undefined> {
  const over = new AbortController();
  let timer: ReturnType<typeof setTimeout>;
  return new Promise<Result | undefined>((resolve, reject) => {
    for (const signal of signals) {
      signal?.throwIfAborted();
      signal?.addEventListener("abort", () => reject(signal.reason), { signal: over.signal });
    }
    timer = setTimeout(resolve, delay);
    work?.(over.signal).then(resolve, reject);
  }).finally(() => {
    clearTimeout(timer);
    over.abort();
  });
}
