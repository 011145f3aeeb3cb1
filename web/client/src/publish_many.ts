// Publishes to many streams with POST /events. Every attempt has the same body and idempotency key.

import { type Backoff, retryDelay } from "./backoff.js";
import { type StreamldError, willPass } from "./errors.js";
import type { Http } from "./http.js";
import { uploadMs } from "./timeouts.js";
import { withTimeout } from "./timers.js";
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
  const attempt = (signal: AbortSignal) =>
    ask((http) =>
      http.ask<{ results: PublishedBatch[] }>(`${http.addresses.base}events`, signal, post),
    ).catch((error: StreamldError) => {
      if (error.code !== "unreachable" && !willPass(error.code)) throw error;
    });
  const forever = () => new Promise<void>(() => {});
  for (let failures = 0; ; failures++) {
    const timeout = attemptTimeout + uploadMs(body) * (failures + 1);
    const answer = await withTimeout(timeout, attempt, () => {}, signals);
    if (answer) return answer.results;
    await withTimeout(retryDelay(failures, retry), forever, () => {}, signals);
  }
}
