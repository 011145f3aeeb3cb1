// What lists and tables have in common: the store interface of React's useSyncExternalStore, Svelte and Vue.

import { afterRenewal, generationOf, isRefusal, onTokenChange } from "../auth/renewals.js";
import { callOut } from "../scheduling/callout.js";
import type { Cancel } from "../scheduling/timers.js";

/** Listeners are called at most once per frame. */
const notifyIntervalMs = 16;
/** A subscription outlasts its last listener by this time, because frameworks often add the next one at once. */
const lingerMs = 1000;

export abstract class ExternalStore<View, Client extends object | undefined> {
  protected abstract view: View;
  protected abstract readonly client: Client;
  /** The client to which the view's data belongs, and its generation at that time. */
  #owner: Client | undefined;
  #generation: number | undefined;
  readonly #listeners = new Set<() => void>();
  #notifyTimer: ReturnType<typeof setTimeout> | undefined;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;
  #cancelReopening: Cancel | undefined;
  /** Only a view with listeners follows its client, which would otherwise keep the view in memory. */
  #cancelFollowing: Cancel | undefined;

  // The public methods are bound, because frameworks call them without the object.

  readonly getSnapshot = (): View => {
    // React renders a snapshot before it subscribes, and the listener of one view can read another.
    if (this.#owner && (this.#listeners.size === 0 || this.#hasOtherUser)) this.adoptUser();
    return this.view;
  };

  readonly subscribe = (listener: (view: View) => void): (() => void) => {
    const notify = () => callOut(listener, this.view);
    this.#listeners.add(notify);
    clearTimeout(this.#lingerTimer);
    this.#open(); // A new listener also makes another attempt.
    notify();
    return () => {
      if (!this.#listeners.delete(notify) || this.#listeners.size > 0) return;
      this.#cancelReopening?.();
      this.#cancelFollowing?.();
      this.#lingerTimer = setTimeout(() => this.stop(), lingerMs);
    };
  };

  /** Opens the subscription unless it is open. */
  protected abstract start(): void;
  protected abstract stop(): void;
  /** Drops all data, and updates the view. */
  protected abstract clear(): void;
  protected abstract nextView(): View;

  /** If this error, which has ended the subscription, is a refusal, the next renewal of the token opens it again. */
  protected reopenIfRefused(error: unknown): void {
    if (this.#listeners.size === 0 || !isRefusal(error)) return;
    this.#cancelReopening?.();
    this.#cancelReopening = afterRenewal(this.#owner, () => {
      this.clear(); // The data may be out of date, or another user's.
      this.start();
      this.notify();
    });
  }

  protected notifySoon(): void {
    this.#notifyTimer ??= setTimeout(() => this.notify(), notifyIntervalMs);
  }

  protected notify(): void {
    clearTimeout(this.#notifyTimer);
    this.#notifyTimer = undefined;
    this.view = this.nextView();
    for (const notify of this.#listeners) notify();
  }

  /** Drops the previous user's data. A new default client can also belong to another user. */
  protected adoptUser(): void {
    const { client } = this;
    const mustClear = this.#owner && (this.#owner !== client || this.#hasOtherUser);
    this.#owner = client;
    this.#generation = generationOf(client);
    if (mustClear) this.clear();
  }

  get #hasOtherUser(): boolean {
    return generationOf(this.#owner) !== this.#generation;
  }

  #open(): void {
    this.adoptUser();
    this.#cancelReopening?.();
    this.#cancelFollowing?.();
    this.#cancelFollowing = onTokenChange(this.#owner, "resetsViews", () => {
      this.#open();
      this.notify();
    });
    this.start();
  }
}
