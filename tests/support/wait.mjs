// Every wait has a deadline and says what it waited for. The deadline is for what never comes: a busy machine is slow, and
// a wait ends as soon as it may. A shorter one than the usual minute is for a test about time.

import { setTimeout as pause } from "node:timers/promises";
import { patient } from "./scale.mjs";

/** The deadline for a whole workload, which can take a minute while other tests share the processors. */
export const workloadSeconds = 300;

/** Looks again and again until the condition gives something truthy, and returns that. */
export async function until(condition, what, seconds = 60) {
  const begun = Date.now();
  const deadline = begun + patient(seconds) * 1000;
  for (;;) {
    const result = await condition();
    if (result) return result;
    if (Date.now() > deadline) throw new Error(`waited in vain: ${what}`);
    await pause(Math.min(10 + (Date.now() - begun) / 100, 200)); // A long wait leaves the processors to others.
  }
}

/** The promise's result, or an error that says what did not come in time. */
export async function within(promise, what, seconds = 60) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`did not come in time: ${what}`)), patient(seconds) * 1000);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Things that arrive one after the other, and readers that wait for the next one. */
export class Inbox {
  #items = [];
  #waiting = [];
  #end = null;

  push(item) {
    this.#items.push(item);
    this.#wake();
  }

  /** No more will come; whoever waits on is told why. */
  end(reason) {
    this.#end ??= reason;
    this.#wake();
  }

  get size() {
    return this.#items.length;
  }

  get isEnded() {
    return this.#end !== null;
  }

  /** Removes and returns the first item that fits. */
  async take(fits, what, seconds = 60) {
    const look = () => {
      const at = this.#items.findIndex(fits);
      return at < 0 ? null : { item: this.#items.splice(at, 1)[0] };
    };
    let found = look();
    if (found) return found.item;
    const arrival = async () => {
      while (!found) {
        if (this.#end !== null) throw new Error(`${this.#end} while waiting for ${what}`);
        await new Promise((resolve) => this.#waiting.push(resolve));
        found = look();
      }
      return found.item;
    };
    return within(arrival(), what, seconds);
  }

  next(what = "the next item", seconds = 60) {
    return this.take(() => true, what, seconds);
  }

  /** What has arrived and was not taken. */
  peek() {
    return [...this.#items];
  }

  #wake() {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}
