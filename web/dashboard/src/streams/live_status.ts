// The state of a view's subscription, for the view's toolbar.

import type { Subscription } from "@streamld/client";
import { element, setAttribute, setText } from "../dom/element.js";
import { wordsFor } from "../events/tail_bar.js";
import { describeIncomplete } from "../gateway/incomplete.js";
import { reach } from "../gateway/rest.js";

export class LiveStatus {
  readonly element = element("span", "bar__status", { role: "status" });
  #subscription: Subscription | undefined;
  #error = "";

  constructor(signal: AbortSignal) {
    reach.watch(() => this.update(), signal);
  }

  /** True if the subscription has delivered all stored events. */
  get isCaughtUp(): boolean {
    return this.#subscription?.state === "live" || this.#subscription?.hasEnded === true;
  }

  /** Explains what the subscription may omit. The status itself shows staleness. */
  get lossNotice(): string {
    return describeIncomplete(this.#subscription?.incomplete, ["stale"]);
  }

  follow(subscription: Subscription): void {
    this.#subscription = subscription;
    subscription.closed.catch((error: Error) => {
      this.#error = error.message;
      this.update();
    });
  }

  update(): void {
    const { state = "connecting", stale, hasEnded, endReason } = this.#subscription ?? {};
    const subscription = hasEnded ? "ended" : state === "live" && stale ? "stale" : state;
    const isLost = reach.value.state === "lost";
    const words = wordsFor({ mode: "live", subscription, reason: endReason ?? this.#error });
    setText(this.element, isLost ? "No connection" : words);
    setAttribute(this.element, "data-state", isLost ? "lost" : subscription);
  }
}
