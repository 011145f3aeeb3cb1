import type { StreamldError } from "./errors.js";
import type { ClientMessage, ServerMessage } from "./wire.js";

/** One way to the gateway, from its opening to its end. It moves messages, and knows nothing of what they mean. */
export interface Link {
  send(message: ClientMessage): void;
  /** Asks for a sign of life; false where none can be asked for, since the gateway gives one by itself. */
  probe(): boolean;
  /** Where somebody else keeps the connection: it should be tried now. */
  wake?(): void;
  /** Nothing is told any more. */
  close(): void;
}

export interface LinkEnd {
  readonly reason: string;
  /** The gateway does not accept who we are. */
  readonly isRefused?: boolean;
  /** A message was larger than the gateway takes. */
  readonly isTooLarge?: boolean;
  /** Milliseconds, where the gateway said when to come back. */
  readonly retryAfter?: number | undefined;
}

export interface LinkEvents {
  /** Messages can be sent. */
  onReady(): void;
  /** The gateway is there: bytes came. */
  onAlive(): void;
  /** `size` is that of its text. */
  onMessage(message: ServerMessage, size: number): void;
  /** At most once, and the last. */
  onEnd(end: LinkEnd): void;
}

/** A connection as its subscriptions and requests use it, across all of its links. */
export interface Channel {
  /** Defined while a link is ready. */
  readonly send: Link["send"] | undefined;
  /** Defined once the connection is closed permanently. */
  readonly ended: StreamldError | undefined;
  nextRef(): number;
  /** Reports that a subscription or request was added or removed. */
  onLoad(): void;
  /** The end of the link cancels the retry, because the next link repeats everything. */
  retryLater(failures: number, act: () => void): void;
}
