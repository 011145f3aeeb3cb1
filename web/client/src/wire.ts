// The messages of /replication, as gateway/PROTOCOL.md section 6 has them. Every transport speaks them to the connection.

import type { ConnectionStatus, Gap, StreamClosed, StreamEvent } from "./types.js";

/** What a subscription is to: a pattern if there is one, else a stream. */
export interface Subject {
  readonly stream?: string | undefined;
  readonly match?: string | undefined;
}

/** One text for each subject. No stream's name has a control character. */
export const topicOf = ({ stream = "", match }: Subject): string =>
  match === undefined ? stream : `\0${match}`;

/** What is undefined is not said. */
export interface Start {
  /** A text is the position of a pattern. */
  readonly after?: number | string | undefined;
  readonly latestThrough?: number | undefined;
  readonly last?: number | undefined;
  readonly since?: string | undefined;
  readonly from?: "snapshot" | "latest" | undefined;
  readonly consumer?: string | undefined;
  readonly epoch?: string | undefined;
}

export interface SubscriptionRequest extends Start, Subject {
  readonly "@type": "SubscriptionRequest";
  readonly key?: string | undefined;
  readonly ref: number;
}

export interface Publish {
  readonly "@type": "Publish";
  readonly stream: string;
  /** As JSON text: a second try must be the same, whatever has become of the value. None: a tombstone, or a close alone. */
  readonly payload?: string | undefined;
  readonly key?: string;
  readonly isSnapshot?: boolean;
  readonly contentType?: string;
  readonly close?: boolean;
  readonly tombstone?: boolean;
  readonly idempotencyKey: string;
}

export interface SaveOffset {
  readonly "@type": "SaveOffset";
  readonly stream: string;
  readonly consumer: string;
  readonly offset: number;
}

export type Request = Publish | SaveOffset;

export type ClientMessage =
  | SubscriptionRequest
  | (Subject & { readonly "@type": "Unsubscribe"; readonly ref?: number })
  | { readonly "@type": "Authenticate"; readonly token: string | undefined; readonly ref: number }
  | (Request & { readonly ref: number });

/** It is answered also where there is no such subscription. A page is not told of a WebSocket's own pings. */
export const probe: ClientMessage = { "@type": "Unsubscribe", stream: "-", ref: 0 };

export interface Envelope {
  readonly "@type": "EventEnvelope";
  readonly streamId: string;
  readonly sequence: number;
  readonly isSnapshot: boolean;
  readonly key?: string;
  readonly createdAt: number;
  readonly createdAtMs?: number;
  readonly contentType?: string;
  readonly deleted?: boolean;
  readonly payload: unknown;
}

export interface Frame {
  readonly "@type": "ReplicationFrame";
  readonly cursor: number;
  readonly event: Envelope;
}

export interface Subscribed {
  readonly "@type": "Subscribed";
  readonly stream: string;
  readonly epoch?: string | undefined;
  readonly after: number;
  readonly latestThrough?: number | undefined;
  readonly ref: number;
}

export interface GapSignal {
  readonly "@type": "GapSignal";
  /** Absent, and `head` too, where it is about all streams of a pattern. */
  readonly stream?: string;
  readonly match?: string;
  readonly position?: string;
  readonly deleted?: boolean;
  readonly oldestAvailable?: number;
  readonly head?: number;
  readonly epoch?: string;
  readonly reason: "trimmed" | "ahead" | "epoch";
  readonly ref?: number;
}

/** Behind the last event of a stream that was closed. */
export interface StreamEnded {
  readonly "@type": "StreamEnded";
  readonly stream: string;
  readonly cursor: number;
  readonly ref?: number;
}

export interface Refusal {
  readonly "@type": "Error";
  readonly type: string;
  readonly detail: string;
  readonly ref?: number;
}

export interface Published {
  readonly "@type": "Published";
  readonly sequence: number;
  /** Where nothing but the end was asked for. */
  readonly head?: number;
  readonly replayed?: boolean;
  readonly ref: number;
}

export interface OffsetSaved {
  readonly "@type": "OffsetSaved";
  readonly offset: number;
  readonly advanced: boolean;
  readonly ref: number;
}

export type Answer =
  | Published
  | OffsetSaved
  | { readonly "@type": "Authenticated" | "Unsubscribed"; readonly ref: number };

export type StreamNews =
  | Frame
  | Subscribed
  /** Everything up to `cursor` was sent; `CaughtUp` says that this is the head. */
  | { readonly "@type": "CaughtUp" | "Position"; readonly stream: string; readonly cursor: number }
  | GapSignal
  | StreamEnded;

/** A gap or an end without a `ref` is about one stream, and the subscription goes on. */
export type PatternNews = { readonly match: string; readonly position: string } & (
  | Frame
  | { readonly "@type": "Subscribed"; readonly ref: number }
  | { readonly "@type": "CaughtUp" | "Position" }
  | GapSignal
  | StreamEnded
);

/** What a subscription is told. */
export type News = StreamNews | PatternNews;

export type ServerMessage =
  | News
  /** It goes on by itself, and says so with another `Subscribed`. Only the worker of several tabs says this. */
  | (Subject & { readonly "@type": "Interrupted" })
  | Refusal
  | Answer
  /** What the worker of several tabs tells besides: the state of its connection, and that it needs another token. */
  | { readonly "@type": "Status"; readonly status: ConnectionStatus }
  | { readonly "@type": "TokenWanted" };

export function toStreamEvent({ "@type": _, streamId: stream, ...rest }: Envelope): StreamEvent {
  return { stream, createdAtMs: rest.createdAt * 1000, ...rest };
}

export function toGap({ "@type": _, ref, position, ...told }: GapSignal, after = 0): Gap {
  return { stream: "", head: 0, ...told, after };
}

export const toEnd = ({ stream, cursor }: StreamEnded): StreamClosed => ({ stream, head: cursor });

export function encode(message: ClientMessage): string {
  const { payload, ...rest } = message as Partial<Publish>;
  const text = JSON.stringify(rest);
  return payload === undefined ? text : `${text.slice(0, -1)},"payload":${payload}}`;
}
