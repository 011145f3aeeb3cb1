// The messages of /replication, as docs/reference/websocket.md has them. Every transport speaks them to the connection.

import type { ConnectionStatus, Gap, StreamClosed, StreamEvent } from "../types.js";
import type * as records from "./records.js";

/** This client's refs are numbers. */
type Numbered<T> = { [K in keyof T]: K extends "ref" ? number : T[K] };

type Unsaid<T, K extends keyof T> = { readonly [M in K]?: T[M] | undefined };

/** What a subscription is to: a pattern if there is one, else a stream. */
export interface Subject {
  readonly stream?: string | undefined;
  readonly match?: string | undefined;
}

/** One text for each subject. No stream's name has a control character. */
export const topicOf = ({ stream = "", match }: Subject): string =>
  match === undefined ? stream : `\0${match}`;

/** What is undefined is not said. */
export type Start = Unsaid<
  records.SubscriptionRequest,
  "after" | "latestThrough" | "last" | "since" | "from" | "consumer" | "epoch" | "allowLostRows"
>;

export type View = Pick<
  records.SubscriptionRequest,
  "key" | "keyPrefix" | "where" | "removals" | "conflate"
>;

export interface SubscriptionRequest extends Start, Subject, View {
  readonly "@type": "SubscriptionRequest";
  readonly ref: number;
}

export type Publish = Omit<records.Publish, "stream" | "payload" | "ref"> & {
  readonly stream: string;
  /** As JSON text: a second try must be the same, whatever has become of the value. None: a tombstone, or a close alone. */
  readonly payload?: string | undefined;
};

export type SaveOffset = Omit<records.SaveOffset, "stream" | "ref"> & { readonly stream?: string };

export type Request = Publish | SaveOffset;

export type ClientMessage =
  | SubscriptionRequest
  | (Subject & { readonly "@type": "Unsubscribe"; readonly ref?: number })
  | { readonly "@type": "Authenticate"; readonly token: string | undefined; readonly ref: number }
  | (Request & { readonly ref: number });

/** It is answered also where there is no such subscription. A page is not told of a WebSocket's own pings. */
export const probe: ClientMessage = { "@type": "Unsubscribe", stream: "-", ref: 0 };

export type Envelope = Omit<records.EventEnvelope, "createdAtMs"> &
  Partial<Pick<records.EventEnvelope, "createdAtMs">>;

export type Frame = Pick<records.ReplicationFrame, "@type" | "cursor"> & {
  readonly event: Envelope;
};

export type Subscribed = Required<
  Pick<Numbered<records.Subscribed>, "@type" | "stream" | "after" | "ref">
> &
  Unsaid<records.Subscribed, "epoch" | "head" | "latestThrough" | "snapshotTrimmed" | "incomplete">;

export type GapSignal = Numbered<records.GapSignal>;

/** Behind the last event of a stream that was closed. */
export type StreamEnded = Omit<Numbered<records.StreamEnded>, "match" | "position" | "event">;

export type Staleness = Pick<records.Staleness, "@type" | "stale"> & Subject;

export type Refusal = Numbered<records.Error>;

export type Published = Omit<Numbered<records.Published>, "stream" | "closed"> & {
  /** Where nothing but the end was asked for. */
  readonly head?: number;
};

export type OffsetSaved = Omit<Numbered<records.OffsetSaved>, "stream" | "consumer">;

export type Answer =
  | Published
  | OffsetSaved
  | { readonly "@type": "Authenticated" | "Unsubscribed"; readonly ref: number };

export type StreamNews =
  | Frame
  | Subscribed
  /** Everything up to `cursor` was sent; `CaughtUp` says that this is the head. */
  | { readonly "@type": "CaughtUp" | "Position"; readonly stream: string; readonly cursor: number }
  | Staleness
  | GapSignal
  | StreamEnded;

/** A gap or an end without a `ref` is about one stream, and the subscription goes on. */
export type PatternNews = { readonly match: string; readonly position: string } & (
  | Frame
  | (Pick<Subscribed, "@type" | "ref" | "incomplete"> & Unsaid<records.Subscribed, "access">)
  | { readonly "@type": "CaughtUp" | "Position" }
  | Staleness
  | GapSignal
  | StreamEnded
);

/** What a subscription is told. */
export type News = StreamNews | PatternNews;

export type ServerMessage =
  | News
  /** It goes on by itself, and says so with another `Subscribed`. Only the worker of several tabs says this. */
  | (Subject & { readonly "@type": "Interrupted" })
  /** Asks for a request that continues the subscription: after a poll's page, or when SSE has a new token. */
  | (Subject & { readonly "@type": "PollDue" })
  | Refusal
  | Answer
  /** What the worker of several tabs tells besides: the state of its connection, and that it needs another token. */
  | {
      readonly "@type": "Status";
      readonly status: ConnectionStatus;
      readonly separatesUsers?: true;
    }
  | { readonly "@type": "TokenWanted"; readonly refused?: string | undefined };

export function toStreamEvent({ "@type": _, streamId: stream, ...rest }: Envelope): StreamEvent {
  return { stream, createdAtMs: rest.createdAt * 1000, ...rest };
}

export function toGap({ "@type": _, ref, position, ...told }: GapSignal, after = 0): Gap {
  return { stream: "", head: 0, ...told, after };
}

export const toEnd = ({ stream, cursor, reason }: StreamEnded): StreamClosed => ({
  stream,
  head: cursor,
  ...(reason && { reason }),
});

export function toJson(payload: unknown): string {
  const json = JSON.stringify(payload);
  if (json === undefined) throw new TypeError("the payload cannot be serialized as JSON");
  return json;
}

export function encode(message: ClientMessage, isPipelined?: boolean): string {
  const { payload, ...rest } = message as Partial<Publish>;
  const text = JSON.stringify(isPipelined ? { ...rest, "@pipelined": true } : rest);
  return payload === undefined ? text : `${text.slice(0, -1)},"payload":${payload}}`;
}
