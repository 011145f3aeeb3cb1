// The subscriptions and requests of one connection, and the state that they share. Both outlive the connection's links.

import { covers, type Token } from "../auth/credentials.js";
import { StreamldError } from "../errors.js";
import { Http } from "../protocol/http.js";
import type { Refusal, ServerMessage } from "../protocol/wire.js";
import { readMatching } from "../readers/pages.js";
import { withTimeout } from "../scheduling/timers.js";
import type {
  SubscriptionChannel,
  SubscriptionHost,
} from "../subscriptions/gateway_subscription.js";
import { Subscriptions } from "../subscriptions/subscriptions.js";
import type { Link, Operation } from "../transports/link.js";
import type { Ranges } from "../transports/ranges.js";
import type { Settings } from "../transports/transports.js";
import { Requests } from "../writes/requests.js";
import { isProxyError, judgeFailure } from "./failures.js";

/** The timeout of `hasBacklog`. It leaves an HTTP link time to receive its first message within `openingMs`. */
const backlogTimeoutMs = 3000;

export interface TrafficHost extends SubscriptionHost {
  /** The end of the link cancels the retry. A `reason` becomes part of the connection's status. */
  retryLater(failures: number, act: () => void, reason?: string): void;
  /** A subscription or request was added or removed. */
  onLoad(isIdle: boolean): void;
}

export class Traffic implements SubscriptionChannel {
  readonly requests: Requests = new Requests(this);
  readonly subscriptions: Subscriptions = new Subscriptions(this);
  readonly host: TrafficHost;
  link: Link | undefined;
  token: Token | undefined;
  ranges: Ranges | undefined;
  ended: StreamldError | undefined;
  readonly #settings: Settings;
  #refs = 0;
  /** The link on whose behalf `authorize` is being called, or will be called again. */
  #authorizing: Link | undefined;
  #authorizeFailures = 0;

  constructor(settings: Settings, host: TrafficHost) {
    this.#settings = settings;
    this.host = host;
  }

  get tokenCalls(): number {
    return this.#settings.credentials.calls;
  }

  get isIdle(): boolean {
    return this.subscriptions.size === 0 && this.requests.isEmpty;
  }

  begin(link: Link | undefined, token: Token): void {
    this.link = link;
    this.resume(token);
    this.requests.renewPresence();
  }

  /** Sends what has been waiting for a link or a token. Subscriptions go first, so that they receive the publishes. */
  resume(token = this.token): void {
    this.token = token;
    for (const subscription of this.subscriptions.values()) subscription.start();
    this.requests.resume();
  }

  interrupt(): void {
    this.link = this.token = undefined;
    this.requests.interrupt();
    for (const subscription of [...this.subscriptions.values()]) subscription.interrupt();
  }

  permits(name: string): boolean {
    if (!this.token) return false;
    if (covers(this.token, [name])) return true;
    if (this.#authorizing !== this.link) void this.#authorize(name);
    return false;
  }

  async #authorize(name: string): Promise<void> {
    const { link } = this;
    const finish = () => {
      if (link !== this.link) return;
      this.#authorizing = undefined;
      this.resume();
    };
    this.#authorizing = link;
    try {
      await this.#settings.credentials.current([name]);
      this.#authorizeFailures = 0;
      finish();
    } catch (error) {
      if (link === this.link) this.host.retryLater(this.#authorizeFailures++, finish, `${error}`);
    }
  }

  async hasBacklog(match: string, after: string): Promise<boolean> {
    if (this.#settings.ticket) return false; // It authorizes no other request.
    const { link } = this;
    const http = new Http(this.#settings, this.token?.text);
    const read = (signal: AbortSignal) => readMatching(http, match, { after, limit: 1, signal });
    try {
      return (await withTimeout(backlogTimeoutMs, read)).events.length > 0;
    } catch (error) {
      // A link over HTTP has then failed too, but a WebSocket can work where requests are blocked.
      const { code, message } = error as StreamldError;
      if (code === "unreachable" && link?.canJoin && link === this.link) this.host.onFault(message);
      return false;
    }
  }

  async recover({ type, detail, errors }: Refusal, operation: Operation): Promise<void> {
    const { link } = this;
    const { credentials, lastTransport } = this.#settings;
    const { name, sentWith, tokenCalls, failures, repeat, fail } = operation;
    // The link has had several tokens since the request, and the refusal can concern any of them.
    if (type === "forbidden" && sentWith !== this.token) return repeat();
    const verdict = judgeFailure(type, {
      ...operation,
      hasReachedGateway: !!lastTransport,
      hasOldToken: sentWith.call <= tokenCalls,
    });
    if (verdict === "retry")
      return this.host.retryLater(failures, repeat, isProxyError(type) ? detail : undefined);
    if (verdict === "renew") {
      const token = await credentials.newerThan(tokenCalls).catch(() => sentWith);
      if (link !== this.link) return;
      if (token.text !== sentWith.text) return repeat();
    }
    credentials.forgetNames([name]);
    fail(new StreamldError(type, detail, errors));
  }

  /** There is no error if the application has closed the client. */
  end(error?: StreamldError): void {
    this.interrupt();
    this.ended = error ?? new StreamldError("closed", "the client was closed");
    this.requests.end(this.ended);
    for (const reader of this.subscriptions.readers) {
      if (error) reader.fail(error);
      else reader.close();
    }
  }

  take(message: ServerMessage, size: number): void {
    const type = message["@type"];
    if (type === "Error") this.requests.refuse(message);
    if (type === "Published" || type === "OffsetSaved") this.requests.resolve(message);
    else if (type === "GapSignal" && this.requests.has(message.ref))
      this.requests.refuseOffset(message);
    else this.subscriptions.take(message, size);
  }

  nextRef(): number {
    return ++this.#refs;
  }

  onLoad(): void {
    this.host.onLoad(this.isIdle);
  }
}
