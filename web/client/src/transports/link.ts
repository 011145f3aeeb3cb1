import type { Token } from "../auth/credentials.js";
import type { Circumstances } from "../connection/failures.js";
import type { StreamldError } from "../errors.js";
import type { ClientMessage, Refusal, Request, ServerMessage } from "../protocol/wire.js";

/** One way to the gateway, from its opening to its end. It moves messages, and knows nothing of what they mean. */
export interface Link {
  /** `isPipelined` is true for a publish that follows unanswered ones to its stream. */
  send(message: ClientMessage, isPipelined?: boolean): void;
  /** Only a link that writes with one HTTP request at a time has it. True if the next request has room for this write. */
  canJoin?(request: Request): boolean;
  /** Asks for a response. A link without this method detects a dead connection itself. */
  probe?(): void;
  /** Where somebody else keeps the connection: it should be tried now. */
  wake?(): void;
  /** Nothing is told any more. */
  close(): void;
}

/** Parses a message, a page or a line of a range. */
export type Parse = (json: string) => unknown;

export interface LinkEnd {
  readonly reason: string;
  /** The gateway does not accept who we are. */
  readonly isRefused?: boolean;
  /** A message was larger than the gateway takes. */
  readonly isTooLarge?: boolean;
  readonly isTimeout?: boolean;
  /** The transport has delivered nothing, although other requests of the link may have succeeded. */
  readonly mayBeBlocked?: boolean;
  /** Milliseconds, where the gateway said when to come back. */
  readonly retryAfter?: number | undefined;
}

export interface LinkEvents {
  /** Messages can be sent. */
  onReady(): void;
  /** Something other than a whole message has arrived. */
  onAlive(): void;
  /** `size` is that of its text. */
  onMessage(message: ServerMessage, size: number): void;
  /** At most once, and the last. */
  onEnd(end: LinkEnd): void;
}

/** A subscription or write that has been refused. */
export interface Operation extends Pick<Circumstances, "isSubscription" | "wasAccepted" | "ageMs"> {
  /** The stream or pattern. */
  readonly name: string;
  readonly sentWith: Token;
  /** The number of calls of the token function that had started when the operation began. */
  readonly tokenCalls: number;
  /** The number of earlier refusals in a row. */
  readonly failures: number;
  repeat(): void;
  fail(error: StreamldError): void;
}

/** A connection as its subscriptions and requests use it, across all of its links. */
export interface Channel {
  /** Defined while a link is ready. */
  readonly link: Link | undefined;
  /** The token of the link. Defined while a link is ready. */
  readonly token: Token | undefined;
  /** The number of calls of the token function that have started. */
  readonly tokenCalls: number;
  /** Defined once the connection is closed permanently. */
  readonly ended: StreamldError | undefined;
  nextRef(): number;
  /** Reports that a subscription or request was added or removed. */
  onLoad(): void;
  /** Returns false if the name has to wait for a link, or for `authorize`. The channel calls `resume` afterwards. */
  permits(name: string): boolean;
  /** Repeats or fails the operation. The end of the link cancels this, because the next link repeats everything. */
  recover(refusal: Refusal, operation: Operation): void;
}
