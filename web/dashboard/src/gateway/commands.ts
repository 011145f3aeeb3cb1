// What the dashboard changes at the gateway.

import type { Retention, RetentionRule } from "@streamld/client";
import { eachForOneEvent, queryOf } from "../../../client/src/protocol/http.js";
import { streamPath, write } from "./rest.js";

export interface PublishOptions {
  readonly key: string;
  /** In seconds. */
  readonly ttl: number | undefined;
  readonly isSnapshot: boolean;
  readonly contentType: string;
  /** The same again for another try of the same event, which is stored once. */
  readonly attempt: string;
}

/** Stores the payload as it is. It goes by request, since a value that was read by a browser may have lost digits. */
export async function publish(
  stream: string,
  payload: string | Uint8Array<ArrayBuffer>,
  options: PublishOptions,
): Promise<{ readonly sequence: number }> {
  const query = queryOf({
    key: options.key || undefined,
    ttl: options.ttl,
    snapshot: options.isSnapshot || undefined,
    each: eachForOneEvent(options.contentType),
  });
  const headers = { "Content-Type": options.contentType, "Idempotency-Key": options.attempt };
  return write(
    "POST",
    streamPath(stream, `/events?${query}`),
    (body) => body.sequence ?? body.last,
    { headers, body: payload },
  );
}

export interface Trimmed {
  readonly removed: number;
  readonly head: number;
  readonly oldestAvailable?: number;
  /** Who has not handled what goes, and how many subscriptions are open: a trial says it. */
  readonly consumers?: readonly LaggingConsumer[];
  readonly subscriptions?: number;
  /** In a trial: events that compaction has kept would be deleted too. */
  readonly removesKept?: true;
}

/** Removes the events up to a number; a trial says what that would do. */
export const trim = (
  stream: string,
  through: number,
  { keepLatest = false, isTrial = false },
): Promise<Trimmed> =>
  write(
    "DELETE",
    streamPath(
      stream,
      `/events?through=${through}${keepLatest ? "&keep-latest=true" : ""}${isTrial ? "&dry-run=true" : ""}`,
    ),
    (body) => "removed" in body,
  );

export const closeStream = (stream: string): Promise<unknown> =>
  write("POST", streamPath(stream, "/events?close=true"), (body) => body.closed);

export const deleteStream = (stream: string, guardsConsumers: boolean): Promise<void> =>
  write("DELETE", streamPath(stream, guardsConsumers ? "?guard=consumers" : ""));

export interface LaggingConsumer {
  readonly consumer: string;
  readonly offset: number;
  /** Present for the consumer of a pattern. */
  readonly match?: string;
}

/** What a rule would do to a stream now. */
export interface StreamPreview {
  readonly stream: string;
  /** The number of events that it would delete. */
  readonly events: number;
  /** The number of events that it would keep only for consumers. */
  readonly held: number;
  /** Of the deleted events, the newest one of each key would be kept. */
  readonly keepLatest?: true;
  /** Events that compaction has kept would be deleted too. */
  readonly removesKept?: true;
  /** The stream itself would be deleted. */
  readonly expires?: true;
  readonly expiryHeld?: true;
  readonly closes?: true;
  readonly consumers: readonly LaggingConsumer[];
}

export interface RulePreview extends Pick<RetentionRule, "warnings"> {
  /** Only in a dry run. */
  readonly streams?: readonly StreamPreview[];
}

export const setRule = (
  stream: string,
  rule: Retention,
  { isTrial = false } = {},
): Promise<RulePreview> =>
  // A GET rejects `dry-run`, so it cannot return the old rule if a redirect has replaced the PUT.
  write(
    "PUT",
    streamPath(stream, `/retention?dry-run=${isTrial}`),
    (body) => (isTrial ? body.streams : body.source),
    {
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(rule),
    },
  );

/** Says what the rule that the stream would then inherit would do. */
export const previewRuleRemoval = (stream: string): Promise<RulePreview> =>
  write("DELETE", streamPath(stream, "/retention?dry-run=true"), (body) => body.streams);

export const removeRule = (stream: string): Promise<void> =>
  write("DELETE", streamPath(stream, "/retention"));

/** Returns the saved offset. It can be higher after a move forwards, if a running client has just saved its own. */
export async function moveConsumer(
  stream: string,
  consumer: string,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<number> {
  // A move forwards needs no admin permission.
  const path = consumerPath(stream, consumer) + (to < from ? "?rewind=true" : "");
  const body = JSON.stringify({ offset: to });
  const saved = await write<{ offset: number }>("PUT", path, (body) => "advanced" in body, {
    body,
  });
  return saved.offset;
}

export const forgetConsumer = (stream: string, consumer: string): Promise<void> =>
  write("DELETE", consumerPath(stream, consumer));

export const forgetPatternConsumer = (match: string, consumer: string): Promise<void> =>
  write("DELETE", `./consumers/${encodeURIComponent(consumer)}?${queryOf({ match })}`);

const consumerPath = (stream: string, consumer: string): string =>
  streamPath(stream, `/consumers/${encodeURIComponent(consumer)}`);
