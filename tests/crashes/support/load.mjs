// Several authors at once, whose steps share commits.

import { generator } from "../../support/random.mjs";
import { Author } from "./author.mjs";
import { insist, interruptionOf } from "./interruption.mjs";
import { anyStep, publish, remove } from "./steps.mjs";

export class Load {
  #authors = ["a", "b", "c", "d"].map((stream) => new Author(stream));
  #steps;

  constructor(chance) {
    this.#steps = new Map(this.#authors.map((author) => [author, anyStep(generator(chance.between(0, 2 ** 31)))]));
  }

  get tallies() {
    return this.#authors.map(({ tally }) => tally);
  }

  /** Takes `count` steps, then calls `strike` and goes on until that is done. Resolves to what has interrupted an author, if anything. */
  async runInto(gateway, count, strike) {
    let taken = 0;
    let striking = null;
    let isOver = false;
    const work = async (author) => {
      while (!isOver) {
        await author.take(gateway, this.#steps.get(author));
        taken += 1;
        if (taken !== count) continue;
        striking = strike().finally(() => (isOver = true));
        striking.catch(() => {}); // It is awaited below.
      }
    };
    try {
      return await interruptionOf(this.#authors.map(work));
    } finally {
      await striking;
    }
  }

  async audit(gateway) {
    const interruption = await interruptionOf(this.#authors.map((author) => author.audit(gateway)));
    if (interruption) throw interruption;
  }

  /** The audit behind the last crash, and one more event that reaches every subscriber. The store may still be on its way back. */
  async finish(gateway) {
    for (const author of this.#authors) {
      await insist(async () => {
        await author.audit(gateway);
        if (author.state.closed) await author.take(gateway, remove);
        await author.take(gateway, publish());
      });
      author.leave();
    }
  }
}
