// The publishes and offsets of one connection. They are sent in order, and repeated on every link until they have a
// response.

import type { Author, Token } from "../auth/credentials.js";
import { judgeFailure } from "../connection/failures.js";
import { GapError, StreamldError, userChanged } from "../errors.js";
import { isFromProxy } from "../protocol/http.js";
import {
  type Answer,
  type GapSignal,
  type Publish,
  type Refusal,
  type Request,
  type SaveOffset,
  toGap,
} from "../protocol/wire.js";
import { type Deferred, deferred } from "../scheduling/callout.js";
import type { Channel } from "../transports/link.js";
import { Pipelines } from "./pipelines.js";
import { isPresence, Presence } from "./presence.js";

interface Pending extends Deferred<Answer> {
  readonly request: Request;
  /** The renewal of a presence key has none, because the key ends with its user. */
  readonly author: Author | undefined;
  readonly begunAt: number;
  readonly tokenCalls: number;
  failures: number;
  /** Undefined while the request has yet to be sent on the current link. */
  sentWith?: Token | undefined;
  /** The request waits for subscriptions to start, or for its author's token. */
  isHeld: boolean;
  /** The gateway could not serve the request, perhaps because of its stream, so other streams need not wait for it. */
  isSetAside?: boolean;
}

const nameOf = (request: Request): string =>
  (request as SaveOffset).match ?? (request.stream as string);

const isPublish = ({ request }: Pending): boolean => request["@type"] === "Publish";

export class Requests {
  /** False once a key is tied to this connection, which must then end with its tab. */
  canShare = true;
  readonly #presence = new Presence({
    pending: () => this.#pending,
    send: (request, signal) => this.send(request, signal),
  });
  readonly #pipelines = new Pipelines(() => this.resume());
  readonly #channel: Channel;
  readonly #requests = new Map<number, Pending>();
  /** The newest unanswered close request of each stream. */
  readonly #closes = new Map<string | undefined, Promise<void>>();
  /** False if all requests have been sent with the current token or wait for their pipeline, so a new one can be sent alone. */
  #hasQueue = false;
  /** The call of the token function that first returned the current user. */
  #userSince = 0;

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

  get names(): string[] {
    return [...this.#pending, ...this.#presence.requests].map(nameOf);
  }

  get #pending(): Request[] {
    return [...this.#requests.values()].map(({ request }) => request);
  }

  has(ref = 0): boolean {
    return this.#requests.has(ref);
  }

  /** With a `hold`, this request and the later ones wait until it resolves. */
  async send(
    request: Request,
    signal?: AbortSignal,
    hold?: Promise<unknown>,
    author?: Author,
  ): Promise<Answer> {
    signal?.throwIfAborted();
    this.#presence.supersede(request);
    if (isPresence(request)) this.canShare = false;
    const pending: Pending = {
      ...deferred<Answer>(),
      request,
      author,
      begunAt: Date.now(),
      tokenCalls: this.#channel.tokenCalls,
      failures: 0,
      isHeld: !!hold,
    };
    // Requests whose holds end together are sent in one pass.
    void hold
      ?.then(() => {
        pending.isHeld = false;
      })
      .then(() => this.#hasQueue && this.resume());
    const close = "close" in request ? deferred<void>() : undefined;
    const ref = this.#channel.nextRef();
    const abort = () => pending.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      const turn = this.#turnOf(request);
      if (close) this.#closes.set(request.stream, close.promise);
      if (turn) await Promise.race([pending.promise, turn]);
      this.#throwIfOver(pending);
      this.#requests.set(ref, pending);
      this.resume(this.#hasQueue ? this.#requests : [[ref, pending]]);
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
      this.#pipelines.finish(nameOf(request), pending);
      close?.resolve();
      if (this.#closes.get(request.stream) === close?.promise) this.#closes.delete(request.stream);
      if (this.#hasQueue) this.resume();
      this.#channel.onLoad();
    }
  }

  #throwIfOver(pending: Pending): void {
    if (this.#channel.ended) throw this.#channel.ended;
    if (this.#isOfPreviousUser(pending)) throw userChanged();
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

  /** Sends requests in order, up to the first one that has to wait. Only its own stream waits for a pipeline. */
  resume(requests: Iterable<[number, Pending]> = this.#requests): void {
    const { link, token } = this.#channel;
    // A request with an older token may yet be refused and repeated, so its stream must wait for the outcome.
    const unsettled = new Set<string>();
    // Over HTTP, the next request waits for all answers to the one before, because any of them may need a retry.
    const isHttp = !!link?.canJoin;
    let hasBegunRequest = false;
    const mustWait = ({ request, sentWith, isSetAside, isHeld }: Pending, name: string) =>
      sentWith
        ? isHttp && !isSetAside
        : !this.#channel.permits(name) ||
          isHeld ||
          unsettled.has(name) ||
          (hasBegunRequest && !this.#isPaused(request) && !link?.canJoin?.(request));
    this.#hasQueue = true;
    for (const [ref, pending] of requests) {
      const name = nameOf(pending.request);
      if (mustWait(pending, name)) return;
      if (!pending.sentWith && this.#transmit(ref, pending)) hasBegunRequest = isHttp;
      if (pending.sentWith && pending.sentWith !== token) unsettled.add(name);
    }
    this.#hasQueue = hasBegunRequest || unsettled.size > 0;
  }

  #isPaused(request: Request): boolean {
    return request["@type"] === "Publish" && this.#pipelines.mustWait(request.stream);
  }

  /** Returns false if the request has to wait for its pipeline. */
  #transmit(ref: number, pending: Pending): boolean {
    const { request } = pending;
    const stream = isPublish(pending) && nameOf(request);
    if (this.#isPaused(request)) return false;
    pending.sentWith = this.#channel.token;
    pending.isSetAside = false;
    this.#channel.link?.send(
      { ...request, ref },
      !!stream && this.#pipelines.begin(stream, pending),
    );
    return true;
  }

  interrupt(): void {
    this.#pipelines.clear();
    for (const pending of this.#requests.values()) pending.sentWith = undefined;
  }

  /** This call of the token function has returned another user. Rejects the writes that belong to earlier users. */
  rejectBefore(call: number): void {
    this.#userSince = call;
    for (const [ref, pending] of this.#requests)
      if (this.#isOfPreviousUser(pending) && this.#requests.delete(ref))
        pending.reject(userChanged());
  }

  #isOfPreviousUser({ author }: Pending): boolean {
    return !!author && author.call < this.#userSince;
  }

  renewPresence(): void {
    this.#presence.renew();
  }

  forgetPresence(stream?: string): void {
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

  /** The gateway has not saved an offset, because its event belongs to another epoch. */
  refuseOffset(signal: GapSignal): void {
    const pending = this.#requests.get(signal.ref ?? 0);
    pending?.reject(new GapError(toGap(signal, (pending.request as SaveOffset).offset)));
  }

  refuse(refusal: Refusal): void {
    const { ref = 0 } = refusal;
    const pending = this.#requests.get(ref);
    if (!pending?.sentWith) return;
    const { sentWith, tokenCalls } = pending;
    const name = nameOf(pending.request);
    const recover = (repeat: () => void) =>
      this.#channel.recover(refusal, {
        name,
        sentWith,
        tokenCalls,
        ageMs: Date.now() - pending.begunAt,
        failures: pending.failures++,
        repeat,
        fail: pending.reject,
      });
    pending.isSetAside = !isFromProxy(refusal) && judgeFailure(refusal.type, {}) === "retry";
    if (pending.isSetAside && isPublish(pending)) {
      pending.sentWith = undefined;
      this.#pipelines.fail(name, pending, recover);
    } else {
      recover(() => this.repeat(ref));
    }
    if (pending.isSetAside && this.#hasQueue) this.resume();
  }

  /** Sends a request again, in its turn. */
  repeat(ref: number): void {
    const pending = this.#requests.get(ref);
    if (!pending) return;
    pending.sentWith = undefined;
    this.#pipelines.finish(nameOf(pending.request), pending);
    this.resume();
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
}
