// What went wrong in a run: all of it counted by kind, the first ones in words, since one fault may meet every reader.

const textsMax = 12;

export class Findings {
  counts = {};
  total = 0;
  texts = [];
  #tell;
  #isClosed = false;

  constructor(tell = () => {}) {
    this.#tell = tell;
  }

  add(kind, text) {
    if (this.#isClosed) return;
    this.total += 1;
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    if (this.texts.length >= textsMax && this.counts[kind] > 1) return;
    this.texts.push(`${kind}: ${text.slice(0, 1000)}`);
    this.#tell(this.texts.at(-1));
  }

  /** Waits for work whose failure is a finding. */
  async watch(what, work) {
    try {
      await work;
    } catch (error) {
      this.add("failure", `${what}: ${error.message}`);
    }
  }

  /** What breaks when a run is interrupted is no finding. */
  close() {
    this.#isClosed = true;
  }
}
