// Time that a test can move on: what waits for a timer is called, and nothing else has to wait.

import { setImmediate as nextTask } from "node:timers/promises";
import { until } from "../../support/wait.mjs";

/** Node's fetch uses the global setTimeout, too. Its connect timeout must not expire while a real connection is being made. */
const isCalledByNode = (caller) => caller.includes("node:internal/");

export class Clock {
  #ahead = 0;
  #timers = new Map();
  #real = { now: Date.now, setTimeout, clearTimeout };

  /** From here to the end of the test. */
  constructor(t) {
    Date.now = () => this.#real.now() + this.#ahead;
    globalThis.setTimeout = (act, delay = 0, ...given) => {
      const caller = new Error().stack.split("\n")[2];
      return isCalledByNode(caller) ? this.#real.setTimeout(act, delay, ...given) : this.#set(() => act(...given), delay, caller);
    };
    globalThis.clearTimeout = (id) => this.#clear(id);
    t.after(() => {
      Date.now = this.#real.now;
      Object.assign(globalThis, { setTimeout: this.#real.setTimeout, clearTimeout: this.#real.clearTimeout });
    });
  }

  /** Calls all that is due in the meantime, in its order. */
  advance(milliseconds) {
    const target = Date.now() + milliseconds;
    for (;;) {
      const [next] = [...this.#timers.values()].sort((a, b) => a.at - b.at);
      if (!next || next.at > target) break;
      this.#ahead += Math.max(next.at - Date.now(), 0);
      this.#clear(next.id);
      next.act();
    }
    this.#ahead += Math.max(target - Date.now(), 0);
  }

  /** Advances a second at a time, for at most an hour. While `mayAdvance` returns false, it waits in real time. */
  async advanceUntil(condition, what, mayAdvance = () => true) {
    for (let second = 0; second < 3600; second += 1) {
      await until(() => condition() || mayAdvance(), what);
      if (condition()) return;
      this.advance(1000);
      await nextTask();
    }
    throw new Error(`did not happen within an hour: ${what}`);
  }

  /** The number of pending timers that the client library has started. */
  get clientTimers() {
    return [...this.#timers.values()].filter(({ caller }) => caller.includes("/web/client/")).length;
  }

  /** As a hidden tab does: the time passes first, and then the timers that are due run once. */
  pause(milliseconds) {
    this.#ahead += milliseconds;
    this.advance(0);
  }

  /** As whoever corrects a clock does: timers do not mind. */
  setBack(milliseconds) {
    this.#ahead -= milliseconds;
    for (const timer of this.#timers.values()) timer.at -= milliseconds;
  }

  /** The timer itself is what names it: others than the client ask more of it than a number can do. */
  #set(act, delay, caller) {
    const id = this.#real.setTimeout(() => {
      this.#timers.delete(id);
      act();
    }, delay);
    this.#timers.set(id, { id, at: Date.now() + delay, act, caller });
    return id;
  }

  #clear(id) {
    this.#real.clearTimeout(id);
    this.#timers.delete(id);
  }
}
