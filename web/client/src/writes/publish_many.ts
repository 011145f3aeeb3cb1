// Publishes to many streams with POST /events. Every attempt has the same body and idempotency key.

import { retryDelay } from "../connection/backoff.js";
import { judgeFailure } from "../connection/failures.js";
import { uploadMs } from "../connection/timeouts.js";
import { StreamldError } from "../errors.js";
import type { Ask, Confirms } from "../protocol/http.js";
import { toJson } from "../protocol/wire.js";
import { withTimeout } from "../scheduling/timers.js";
import type { Settings } from "../transports/transports.js";
import type { AddressedEvent, PublishedBatch } from "../types.js";

interface Attempts {
  /** Runs all attempts as one write. `left` aborts if its user leaves. */
  readonly write: <Result>(
    streams: string[],
    run: (ask: Ask, left: AbortSignal) => Promise<Result>,
  ) => Promise<Result>;
  /** Resolves when the client's subscriptions to these streams have started. */
  readonly hold: (streams: string[]) => Promise<unknown> | undefined;
  readonly settings: Settings;
  /** Each of these ends the call. */
  readonly signals: readonly (AbortSignal | undefined)[];
}

const attemptTimeout = 60_000;

export async function publishMany(
  source: Iterable<AddressedEvent>,
  idempotencyKey: string,
  { write, hold, settings, signals }: Attempts,
): Promise<PublishedBatch[]> {
  const events = [...source];
  const streams = events.map(({ stream }) => stream);
  const body = events
    .map(({ stream, ...fields }) => {
      if (!stream) throw new TypeError("an event has no `stream`");
      return toJson({ ...fields, streamId: stream }); // The gateway rejects unknown fields.
    })
    .join("\n");
  if (!body) return [];
  // An invalid key must throw here, where it is not mistaken for a network error.
  const headers = new Headers({
    "Content-Type": "application/x-ndjson",
    "Idempotency-Key": idempotencyKey,
  });
  const confirms: Confirms = ({ results }) => (results as PublishedBatch[])[0]?.last;
  const post = { method: "POST", headers, body, confirms };
  const begunAt = Date.now();
  const started = hold(streams);
  const attempt = (ask: Ask, signal: AbortSignal) =>
    ask(async (http) => {
      await started;
      return http.ask<{ results: PublishedBatch[] }>(`${http.addresses.base}events`, signal, post);
    }).catch((error) => {
      // Other errors come from the token function.
      const code = error instanceof StreamldError ? error.code : "unreachable";
      const facts = { hasReachedGateway: !!settings.lastTransport, ageMs: Date.now() - begunAt };
      if (judgeFailure(code, facts) !== "retry") throw error;
    });
  const forever = () => new Promise<void>(() => {});
  return write(streams, async (ask, left) => {
    const endings = [...signals, left];
    for (let failures = 0; ; failures++) {
      const timeout = attemptTimeout + uploadMs(body) * (failures + 1);
      const answer = await withTimeout(
        timeout,
        (signal) => attempt(ask, signal),
        () => {},
        endings,
      );
      if (answer) return answer.results;
      await withTimeout(retryDelay(failures, settings.retry), forever, () => {}, endings);
    }
  });
}
