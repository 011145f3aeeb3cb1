// The records on the wire. `./dev format` writes this file from web/model/.

export interface EventEnvelope {
  readonly "@type": "EventEnvelope";
  readonly streamId: string;
  readonly sequence: number;
  readonly isSnapshot: boolean;
  readonly key?: string;
  readonly createdAt: number;
  readonly createdAtMs: number;
  readonly contentType?: string;
  readonly deleted?: boolean;
  readonly payload: unknown;
}

export interface SubscriptionRequest {
  readonly "@type": "SubscriptionRequest";
  readonly stream?: string | object;
  readonly match?: string;
  readonly after?: number | string;
  readonly last?: number;
  readonly since?: string;
  readonly from?: "snapshot" | "latest";
  readonly latestThrough?: number;
  readonly consumer?: string;
  readonly epoch?: string;
  readonly key?: string | readonly string[];
  readonly keyPrefix?: string;
  readonly where?: string | readonly string[];
  readonly removals?: boolean;
  readonly conflate?: string;
  readonly search?: string;
  readonly allowLostRows?: boolean;
  readonly ref?: string | number;
}

export interface Unsubscribe {
  readonly "@type": "Unsubscribe";
  readonly stream?: string | object;
  readonly match?: string;
  readonly ref?: string | number;
}

export interface Publish {
  readonly "@type": "Publish";
  readonly stream: string | object;
  readonly payload?: unknown;
  readonly key?: string;
  readonly isSnapshot?: boolean;
  readonly contentType?: string;
  readonly idempotencyKey?: string;
  readonly close?: boolean;
  readonly tombstone?: boolean;
  readonly ttl?: number;
  readonly onExpiry?: unknown;
  readonly untilDisconnect?: boolean;
  readonly ref?: string | number;
}

export interface SaveOffset {
  readonly "@type": "SaveOffset";
  readonly stream?: string | object;
  readonly match?: string;
  readonly consumer: string;
  readonly offset?: number;
  readonly epoch?: string;
  readonly position?: string;
  readonly ref?: string | number;
}

export interface Authenticate {
  readonly "@type": "Authenticate";
  readonly token: string;
  readonly ref?: string | number;
}

export interface ReplicationFrame {
  readonly "@type": "ReplicationFrame";
  readonly cursor: number;
  readonly match?: string;
  readonly position?: string;
  readonly event: EventEnvelope;
}

export interface GapSignal {
  readonly "@type": "GapSignal";
  readonly stream?: string;
  readonly match?: string;
  readonly oldestAvailable?: number;
  readonly head?: number;
  readonly epoch?: string;
  readonly reason: "trimmed" | "ahead" | "epoch";
  readonly deleted?: boolean;
  readonly position?: string;
  readonly ref?: string | number;
}

export interface StreamEnded {
  readonly "@type": "StreamEnded";
  readonly stream: string;
  readonly cursor: number;
  readonly reason?: "abandoned";
  readonly match?: string;
  readonly position?: string;
  readonly event?: object;
  readonly ref?: string | number;
}

export interface Staleness {
  readonly "@type": "Staleness";
  readonly stream?: string;
  readonly match?: string;
  readonly position?: string;
  readonly stale: boolean;
  readonly event?: object;
  readonly ref?: string | number;
}

export interface Position {
  readonly "@type": "Position";
  readonly stream?: string;
  readonly match?: string;
  readonly position?: string;
  readonly cursor?: number;
  readonly ref?: string | number;
}

export interface StreamPosition {
  readonly "@type": "Position";
  readonly cursor?: number;
  readonly match?: string;
  readonly position?: string;
  readonly cursors?: object;
  readonly head?: number;
  readonly latestThrough?: number;
  readonly incomplete?: readonly string[];
  readonly search?: string;
  readonly snapshotTrimmed?: boolean;
  readonly heads?: object;
  readonly caughtUp?: boolean;
}

export interface Heartbeat {
  readonly "@type": "Heartbeat";
}

export interface Disconnect {
  readonly "@type": "Disconnect";
  readonly reason:
    | "token-expired"
    | "ticket-reused"
    | "grants-changed"
    | "too-slow"
    | "shutdown"
    | "store-unavailable";
}

export interface Subscribed {
  readonly "@type": "Subscribed";
  readonly stream?: string;
  readonly match?: string;
  readonly position?: string;
  readonly epoch?: string;
  readonly after?: number;
  readonly head?: number;
  readonly latestThrough?: number;
  readonly incomplete?: readonly string[];
  readonly search?: string;
  readonly snapshotTrimmed?: boolean;
  readonly access?: string;
  readonly ref?: string | number;
}

export interface CaughtUp {
  readonly "@type": "CaughtUp";
  readonly stream?: string;
  readonly match?: string;
  readonly position?: string;
  readonly cursor?: number;
  readonly ref: string | number;
}

export interface Unsubscribed {
  readonly "@type": "Unsubscribed";
  readonly stream?: string;
  readonly match?: string;
  readonly ref: string | number;
}

export interface Published {
  readonly "@type": "Published";
  readonly stream: string;
  readonly sequence: number;
  readonly closed?: boolean;
  readonly replayed?: boolean;
  readonly ref: string | number;
}

export interface OffsetSaved {
  readonly "@type": "OffsetSaved";
  readonly stream?: string;
  readonly match?: string;
  readonly consumer: string;
  readonly offset?: number;
  readonly position?: string;
  readonly advanced: boolean;
  readonly ref: string | number;
}

export interface Authenticated {
  readonly "@type": "Authenticated";
  readonly ref: string | number;
}

export interface Error {
  readonly "@type": "Error";
  readonly type: string;
  readonly detail: string;
  readonly anonymous?: boolean;
  readonly errors?: readonly object[];
  readonly ref?: string | number;
}

export interface EventPage {
  readonly "@type": "EventPage";
  readonly stream: string;
  readonly epoch?: string;
  readonly events: readonly EventEnvelope[];
  readonly after: number;
  readonly next: number;
  readonly head: number;
  readonly latestThrough?: number;
  readonly incomplete?: readonly string[];
  readonly search?: string;
  readonly snapshotTrimmed?: boolean;
  readonly stale?: boolean;
  readonly oldestAvailable?: number;
  readonly closed?: boolean;
  readonly reason?: "abandoned";
}

export interface PatternPage {
  readonly "@type": "PatternPage";
  readonly match: string;
  readonly events: readonly EventEnvelope[];
  readonly signals: readonly object[];
  readonly incomplete?: readonly string[];
  readonly search?: string;
  readonly next: string;
  readonly caughtUp: boolean;
}
