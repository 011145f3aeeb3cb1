// What the dashboard changes at the gateway.

import type { Retention, RetentionRule } from "@streamld/client";
import { eachForOneEvent, queryOf } from "../../../client/src/http.js";
import { GatewayError, readText, streamPath } from "./rest.js";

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
  // As a part of a path these two are a way up, encoded or not: the request would go elsewhere.
  if (stream === "." || stream === "..")
    throw new GatewayError(
      "invalid-name",
      `A stream cannot be named "${stream}". Choose another name.`,
    );
  const query = queryOf({
    key: options.key || undefined,
    ttl: options.ttl,
    snapshot: options.isSnapshot || undefined,
    each: eachForOneEvent(options.contentType),
  });
  const headers = { "Content-Type": options.contentType, "Idempotency-Key": options.attempt };
  return order("POST", streamPath(stream, `/events?${query}`), { headers, body: payload });
}

export interface Trimmed {
  readonly removed: number;
  readonly head: number;
  readonly oldestAvailable?: number;
  /** Who has not handled what goes, and how many subscriptions are open: a trial says it. */
  readonly consumers?: readonly { readonly consumer: string; readonly offset: number }[];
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
  order(
    "DELETE",
    streamPath(
      stream,
      `/events?through=${through}${keepLatest ? "&keep-latest=true" : ""}${isTrial ? "&dry-run=true" : ""}`,
    ),
  );

export const deleteStream = (stream: string, guardsConsumers: boolean): Promise<void> =>
  order("DELETE", streamPath(stream, guardsConsumers ? "?guard=consumers" : ""));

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
  readonly expiryHeld?: true;
  readonly closes?: true;
  readonly consumers: readonly LaggingConsumer[];
}

interface RulePreview extends Pick<RetentionRule, "warnings"> {
  /** Only in a dry run. */
  readonly streams?: readonly StreamPreview[];
}

export const setRule = (
  stream: string,
  rule: Retention,
  { isTrial = false } = {},
): Promise<RulePreview> =>
  order("PUT", streamPath(stream, `/retention${isTrial ? "?dry-run=true" : ""}`), {
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(rule),
  });

export const removeRule = (stream: string): Promise<void> =>
  order("DELETE", streamPath(stream, "/retention"));

/**
 * Moves a consumer, forth or back. A saved offset never goes back, so for that the consumer is forgotten first; if it saves
 * its own place in between, it stays there, and this says where.
 */
export async function moveConsumer(
  stream: string,
  consumer: string,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<number> {
  if (to < from) await forgetConsumer(stream, consumer);
  const path = consumerPath(stream, consumer);
  const body = JSON.stringify({ offset: to });
  return (await order<{ readonly offset: number }>("PUT", path, { body })).offset;
}

export const forgetConsumer = (stream: string, consumer: string): Promise<void> =>
  order("DELETE", consumerPath(stream, consumer));

export const forgetPatternConsumer = (match: string, consumer: string): Promise<void> =>
  order("DELETE", `./consumers/${encodeURIComponent(consumer)}?${queryOf({ match })}`);

const consumerPath = (stream: string, consumer: string): string =>
  streamPath(stream, `/consumers/${encodeURIComponent(consumer)}`);

/** Undefined where the answer has no body. */
async function order<Result>(
  method: string,
  path: string,
  request: RequestInit = {},
): Promise<Result> {
  const text = await readText(path, undefined, { ...request, method });
  return (text ? JSON.parse(text) : undefined) as Result;
}
