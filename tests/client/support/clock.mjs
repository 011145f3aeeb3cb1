// Time that a test can move on: what waits for a timer is called, and nothing else has to wait.

/** Node's fetch uses the global setTimeout, too. Its connect timeout must not expire while a real connection is being made. */
const isCalledByNode = (stack) => stack.split("\n")[2].includes("node:internal/");

export class Clock {
  #ahead = 0;
  #timers = new Map();
  #real = { now: Date.now, setTimeout, clearTimeout };

  /** From here to the end of the test. */
  constructor(t) {
    Date.now = () => this.#real.now() + this.#ahead;
    globalThis.setTimeout = (act, delay = 0, ...given) =>
      isCalledByNode(new Error().stack) ? this.#real.setTimeout(act, delay, ...given) : this.#set(() => act(...given), delay);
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
  #set(act, delay) {
    const id = this.#real.setTimeout(() => {
      this.#timers.delete(id);
      act();
    }, delay);
    this.#timers.set(id, { id, at: Date.now() + delay, act });
    return id;
  }

  #clear(id) {
    this.#real.clearTimeout(id);
    this.#timers.delete(id);
  }
}
