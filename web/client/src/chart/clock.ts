// The gateway's time, and the time until which a feed has all events. The browser's own clock can be wrong.

const clockJumpMs = 5000;
/** A browser runs the timers of a hidden page once per minute. */
const tickIntervalMaxMs = 120_000;

/** Changes only if the clock is set, or on some systems if the machine sleeps. */
const clockOrigin = (): number => Date.now() - performance.now();

export class FeedClock {
  /** True while each event arrives at once, so that no event means that none has been published. */
  isLive = false;
  knownUntil = Date.now();
  /** The time of the load or of the newest event. */
  #confirmedUntil = 0;
  /** The gateway's time at which `performance.now()` was 0. */
  #gatewayOrigin = clockOrigin();
  #browserOrigin = clockOrigin();
  #tickedAt = performance.now();

  get now(): number {
    return this.#gatewayOrigin + performance.now();
  }

  /** The feed has loaded all events until `now`, which is the gateway's time. */
  set(now: number): void {
    this.knownUntil = this.#confirmedUntil = now;
    this.#gatewayOrigin = now - performance.now();
    this.#browserOrigin = clockOrigin();
  }

  /** An event of this time has arrived. */
  confirm(time: number): void {
    this.#confirmedUntil = Math.max(this.#confirmedUntil, time);
    this.knownUntil = Math.max(this.knownUntil, time);
  }

  /** The connection may have been dead for this long. */
  retract(durationMs: number): void {
    this.knownUntil = Math.max(this.#confirmedUntil, this.knownUntil - durationMs);
  }

  /** The page was in the back/forward cache. Its client reconnects, so the pause does not count as sleep. */
  resume(): void {
    this.#tickedAt = performance.now();
  }

  /** Extends the known time. Returns false instead if the machine has slept or its clock has been set. */
  tick(): boolean {
    const isContinuous =
      Math.abs(clockOrigin() - this.#browserOrigin) < clockJumpMs &&
      performance.now() - this.#tickedAt < tickIntervalMaxMs;
    this.#browserOrigin = clockOrigin();
    this.#tickedAt = performance.now();
    if (isContinuous && this.isLive) this.knownUntil = Math.max(this.knownUntil, this.now);
    return isContinuous;
  }
}
