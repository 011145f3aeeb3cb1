// The worker's end of one shared link. A tab owns its subscriptions and unanswered requests, and takes them along when
// its token changes. They wait while the tab's credential is unknown.

import { retryDelay } from "../connection/backoff.js";
import { backoffOf } from "../connection/settings.js";
import { type ClientMessage, type Refusal, type ServerMessage, topicOf } from "../protocol/wire.js";
import type { Reader } from "../readers/reader.js";
import { type Cancel, startTimeout } from "../scheduling/timers.js";
import type { ConnectionStatus } from "../types.js";
import type { Member, Pool, PooledClient } from "./pool.js";
import { type Recipient, relay, relayMatching, type Write, write } from "./relay.js";

type Message =
  | ClientMessage
  | Write
  | { readonly "@type": "Seat"; readonly seat: string }
  | { readonly "@type": "Wake" };

/** A page does not reply if its token function throws. */
const tokenTimeoutMs = 10_000;

export class Tab implements Member, Recipient {
  readonly #port: MessagePort;
  readonly #pool: Pool;
  readonly #readers = new Map<string, Reader>();
  readonly #writes = new Set<Write>();
  /** The streams to which the current token may not write. */
  readonly #forbidden = new Map<string | undefined, Refusal>();
  #client: PooledClient | undefined;
  #membership = new AbortController();
  #token: string | undefined;
  /** The credentials that were rejected or did not arrive since the gateway last served this tab. */
  #failures = 0;
  #cancelTimer: Cancel | undefined;

  constructor(port: MessagePort, pool: Pool) {
    this.#port = port;
    this.#pool = pool;
    port.onmessage = ({ data }) => this.#take(JSON.parse(data));
    // A page with the client of 0.4.0 requires `separatesUsers`.
    this.tell({ "@type": "Status", status: { state: "connecting" }, separatesUsers: true });
    this.#requestCredential();
  }

  tell(message: ServerMessage): void {
    if (["Subscribed", "Published", "OffsetSaved"].includes(message["@type"])) this.#failures = 0;
    this.#port.postMessage(JSON.stringify(message));
  }

  enter(reader: Reader): void {
    this.#client?.enter(reader);
  }

  leave(reader: Reader): void {
    this.#client?.leave(reader);
  }

  onStatus(status: ConnectionStatus): void {
    this.tell({ "@type": "Status", status });
  }

  onRefused(reason: string): void {
    this.#disconnect();
    // A tab without a token gets one more attempt, because the browser may have a newer cookie.
    if (this.#pool.options.hasToken || this.#failures === 0) this.#retryLater(reason);
    else this.tell({ "@type": "Error", type: "unauthorized", detail: reason });
  }

  #take(message: Message): void {
    switch (message["@type"]) {
      case "SubscriptionRequest": {
        this.#unsubscribe(topicOf(message));
        const reader = (message.match === undefined ? relay : relayMatching)(message, this);
        this.#readers.set(reader.topic, reader);
        this.enter(reader);
        break;
      }
      case "Unsubscribe":
        this.#unsubscribe(topicOf(message));
        if (message.ref !== undefined) this.tell({ "@type": "Unsubscribed", ref: message.ref });
        break;
      case "Authenticate":
        if (!this.#client || message.token !== this.#token) void this.#connect(message.token);
        break;
      case "Seat":
        navigator.locks.request(message.seat, () => this.#close());
        break;
      case "Wake":
        if (!this.#client && this.#failures > 0) this.#requestCredential();
        globalThis.dispatchEvent(new Event("pageshow"));
        break;
      default:
        this.#writes.add(message);
        void this.#send(message);
    }
  }

  #unsubscribe(topic: string): void {
    this.#readers.get(topic)?.close();
    this.#readers.delete(topic);
  }

  async #send(request: Write): Promise<void> {
    if (!this.#client) return;
    const { signal } = this.#membership;
    const answer = await write(this.#client, request, signal);
    if (signal.aborted) return; // The next client repeats the request with the same idempotency key.
    if ("type" in answer && answer.type === "forbidden" && request["@type"] !== "SaveOffset")
      this.#forbidden.set(request.stream, answer);
    this.#writes.delete(request);
    this.tell(answer);
  }

  #requestCredential(): void {
    if (this.#pool.options.hasToken) {
      this.tell({ "@type": "TokenWanted", refused: this.#token });
      this.#after(tokenTimeoutMs, () => this.#retryLater("the token function failed or timed out"));
    } else {
      void this.#connect(undefined);
    }
  }

  #retryLater(reason: string): void {
    const delay = retryDelay(this.#failures++, backoffOf(this.#pool.options));
    this.#after(delay, () => this.#requestCredential());
    this.onStatus({ state: "waiting", retryAt: Date.now() + delay, reason });
  }

  #after(delay: number, act: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = startTimeout(delay, act);
  }

  async #connect(token: string | undefined): Promise<void> {
    this.#disconnect();
    this.#token = token;
    // The page repeats a forbidden write with the new token, so later writes to that stream must not overtake it.
    for (const request of this.#writes) {
      const refusal = request["@type"] !== "SaveOffset" && this.#forbidden.get(request.stream);
      if (refusal && this.#writes.delete(request)) this.tell({ ...refusal, ref: request.ref });
    }
    this.#forbidden.clear();
    const client = await this.#pool.join(this, token, this.#membership.signal);
    if (!client) return;
    this.#client = client;
    if (client.status.state !== "idle") this.onStatus(client.status);
    for (const reader of this.#readers.values()) if (reader.state !== "closed") this.enter(reader);
    for (const request of this.#writes) void this.#send(request);
  }

  #disconnect(): void {
    this.#cancelTimer?.();
    for (const reader of this.#readers.values()) {
      this.leave(reader);
      reader.interrupt();
    }
    this.#client = undefined;
    this.#membership.abort();
    this.#membership = new AbortController();
  }

  #close(): void {
    // The release of the lock can overtake the page's last messages.
    this.#port.onmessage = null;
    this.#port.close();
    this.#disconnect();
  }
}
