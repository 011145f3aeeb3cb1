// The publishes and offsets of one connection. Each request is repeated on every link until it has a response.

import { type Deferred, deferred } from "./callout.js";
import { StreamldError, willPass } from "./errors.js";
import type { Channel } from "./link.js";
import { isPresence, Presence } from "./presence.js";
import type { Answer, Publish, Refusal, Request } from "./wire.js";

interface Pending extends Deferred<Answer> {
  readonly request: Request;
  tries: number;
}

export class Requests {
  /** False once a key is tied to this connection, which must then end with its tab. */
  canShare = true;
  readonly #presence = new Presence({
    pending: () => [...this.#requests.values()].map(({ request }) => request),
    send: (request, signal) => this.send(request, signal),
  });
  readonly #channel: Channel;
  readonly #requests = new Map<number, Pending>();
  /** The newest unanswered close request of each stream. */
  readonly #closes = new Map<string | undefined, Promise<void>>();

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  get isEmpty(): boolean {
    return this.#requests.size === 0 && this.#presence.isEmpty;
  }

  /** Requests are sent in order, so this is the one that a silent link may still be uploading. */
  get oldestPayload(): string | undefined {
    const [oldest] = this.#requests.values();
    return (oldest?.request as Publish | undefined)?.payload;
  }

  has(ref = 0): boolean {
    return this.#requests.has(ref);
  }

  async send(request: Request, signal?: AbortSignal): Promise<Answer> {
    signal?.throwIfAborted();
    this.#presence.supersede(request);
    if (isPresence(request)) this.canShare = false;
    const pending: Pending = { ...deferred<Answer>(), request, tries: 0 };
    const close = "close" in request ? deferred<void>() : undefined;
    const ref = this.#channel.nextRef();
    const abort = () => pending.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      const turn = this.#turnOf(request);
      if (close) this.#closes.set(request.stream, close.promise);
      if (turn) await Promise.race([pending.promise, turn]);
      if (this.#channel.ended) throw this.#channel.ended;
      this.#requests.set(ref, pending);
      this.#channel.send?.({ ...request, ref });
      this.#channel.onLoad();
      const answer = await pending.promise;
      this.#presence.confirm(request);
      return answer;
    } catch (error) {
      this.#requests.delete(ref);
      if (!this.#channel.ended) this.#presence.fail(request, error);
      throw error;
    } finally {
      signal?.removeEventListener("abort", abort);
      this.#requests.delete(ref);
      close?.resolve();
      if (this.#closes.get(request.stream) === close?.promise) this.#closes.delete(request.stream);
      this.#channel.onLoad();
    }
  }

  /**
   * Returns what the request must wait for, if anything. A close waits for the stream's earlier requests, because their
   * retries would fail after it. Later requests wait for the close, so that they cannot overtake it.
   */
  #turnOf(request: Request): Promise<unknown> | undefined {
    const close = this.#closes.get(request.stream);
    if (!("close" in request)) return close;
    const earlier = [...this.#requests.values()].filter(
      (pending) => pending.request.stream === request.stream,
    );
    return Promise.allSettled([close, ...earlier.map(({ promise }) => promise)]);
  }

  /** Sends all requests on a new link, in their order. */
  begin(): void {
    for (const ref of this.#requests.keys()) this.#repeat(ref);
    this.renewPresence();
  }

  renewPresence(): void {
    this.#presence.renew();
  }

  forgetPresence(stream: string): void {
    if (this.#presence.isEmpty) return;
    this.#presence.forget(stream);
    this.#channel.onLoad();
  }

  end(error: StreamldError): void {
    for (const { reject } of this.#requests.values()) reject(error);
  }

  resolve(answer: Answer): void {
    this.#requests.get(answer.ref)?.resolve(answer);
  }

  refuse({ type, detail, errors, ref = 0 }: Refusal): void {
    const request = this.#requests.get(ref);
    if (request && willPass(type))
      this.#channel.retryLater(request.tries++, () => this.#repeat(ref));
    else request?.reject(new StreamldError(type, detail, errors));
  }

  /** Rejects the largest request. An oversized message ends the connection, and would also end the next one. */
  refuseLargest(): void {
    const sizeOf = ({ request }: Pending) =>
      "payload" in request ? new Blob([`${request.payload}`]).size : 0;
    const [largest] = [...this.#requests.values()].sort((a, b) => sizeOf(b) - sizeOf(a));
    largest?.reject(
      new StreamldError(
        "payload-too-large",
        "the payload exceeds the gateway's --max-payload limit",
      ),
    );
  }

  #repeat(ref: number): void {
    const request = this.#requests.get(ref)?.request;
    if (request) this.#channel.send?.({ ...request, ref });
  }
}
