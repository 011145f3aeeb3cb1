// Remembers the keys that were published with `untilDisconnect`, so that a new connection can publish them again.

import type { Publish, Request } from "../protocol/wire.js";

/** HTTP cannot tie a key to a connection. The key gets this TTL instead, and the client renews it. */
export const presenceTtlSeconds = 30;
export const presenceRenewalMs = 10_000;

const idOf = (request: Request) => JSON.stringify([request.stream, (request as Publish).key]);

export const isPresence = (message: object): boolean =>
  (message as Publish).untilDisconnect === true;

interface PresenceKey {
  readonly request: Publish;
  /** True if the gateway may have deleted the key, or soon will. */
  isDue?: boolean;
  renewal?: AbortController;
}

export interface PresenceHost {
  /** Returns the requests that have no response yet. */
  pending(): readonly Request[];
  send(request: Publish, signal: AbortSignal): Promise<unknown>;
}

export class Presence {
  readonly #keys = new Map<string, PresenceKey>();
  readonly #host: PresenceHost;

  constructor(host: PresenceHost) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0;
  }

  get requests(): Publish[] {
    return [...this.#keys.values()].map(({ request }) => request);
  }

  /** Stops the retries of a renewal, which could otherwise overwrite this newer request. */
  supersede(request: Request): void {
    const key = this.#find(request);
    if (key?.request !== request) key?.renewal?.abort();
  }

  /** Records a request that the gateway has accepted. */
  confirm(request: Request): void {
    if (isPresence(request)) this.#keys.set(idOf(request), { request: request as Publish });
    else if (this.#find(request)) this.#keys.delete(idOf(request));
    if ("close" in request) this.forget(request.stream);
  }

  /** Records a request that has failed and is no longer pending. */
  fail(request: Request, error: unknown): void {
    const key = this.#find(request);
    if (!key?.isDue) return;
    if (key.request !== request) this.#restore([key]);
    else if (!key.renewal?.signal.aborted) {
      this.#keys.delete(idOf(request));
      console.error(`streamld: could not restore the key ${idOf(request)}:`, error);
    }
  }

  /** Forgets the keys of one stream, or of all streams. */
  forget(stream?: string): void {
    for (const [id, { request, renewal }] of this.#keys) {
      if (stream && request.stream !== stream) continue;
      renewal?.abort();
      this.#keys.delete(id);
    }
  }

  renew(): void {
    this.#restore(this.#keys.values());
  }

  /** Publishes the keys again. A key with a pending request is published only if that request fails. */
  #restore(keys: Iterable<PresenceKey>): void {
    const busy = new Set(this.#host.pending().map((request) => this.#find(request)));
    for (const key of keys) {
      key.isDue = true;
      if (busy.has(key)) continue;
      key.renewal = new AbortController();
      this.#host.send(key.request, key.renewal.signal).catch(() => {}); // `fail` reports the error.
    }
  }

  #find(request: Request): PresenceKey | undefined {
    return this.isEmpty ? undefined : this.#keys.get(idOf(request));
  }
}
