// A step that is repeated, with a rest behind each, until it is stopped or fails.

export class Routine {
  #isStopped = false;
  #wake = () => {};
  #ended;

  /** `restMs()` says how long to rest; `onError` hears of a step that failed. */
  constructor(step, restMs, onError) {
    this.#ended = this.#repeat(step, restMs).catch(onError);
  }

  /** Resolves when the step that is under way has ended. */
  stop() {
    this.#isStopped = true;
    this.#wake();
    return this.#ended;
  }

  async #repeat(step, restMs) {
    while (!this.#isStopped) {
      await step();
      if (this.#isStopped) return;
      let timer;
      await new Promise((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, restMs());
      });
      clearTimeout(timer);
    }
  }
}
