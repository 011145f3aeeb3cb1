// Keeps the publishes to each stream in order after a temporary failure. The gateway then fails the publishes that
// followed on the same WebSocket, so the stream waits for all responses and for a delay before it repeats them. It repeats
// them in batches that double in size, because a rate limit would otherwise reject the entire queue in every round.

interface Pipeline {
  readonly unanswered: Set<object>;
  /** How many more publishes can be sent before all of them have a response. */
  credit: number;
  nextBatch: number;
  isDelayed?: boolean;
}

export class Pipelines {
  /** The streams that have unanswered publishes, or are recovering from a failure. */
  readonly #streams = new Map<string, Pipeline>();
  readonly #resume: () => void;

  /** `resume` must send the waiting publishes in order, as far as `mustWait` allows. */
  constructor(resume: () => void) {
    this.#resume = resume;
  }

  mustWait(stream: string): boolean {
    return this.#streams.get(stream)?.credit === 0;
  }

  /** Records that a publish is sent. Returns true if earlier ones to its stream are unanswered. */
  begin(stream: string, publish: object): boolean {
    const pipeline = this.#streams.get(stream) ?? {
      unanswered: new Set(),
      credit: Infinity,
      nextBatch: 1,
    };
    this.#streams.set(stream, pipeline);
    pipeline.credit -= 1;
    return pipeline.unanswered.add(publish).size > 1;
  }

  /** Records that a publish no longer waits for a response. */
  finish(stream: string, publish: object): void {
    const pipeline = this.#streams.get(stream);
    if (pipeline?.unanswered.delete(publish)) this.#advance(stream, pipeline);
  }

  /** Records a temporary failure. Unless the stream is already delayed, `delay` must call its argument later. */
  fail(stream: string, publish: object, delay: (endDelay: () => void) => void): void {
    const pipeline = this.#streams.get(stream);
    if (!pipeline?.unanswered.delete(publish) || pipeline.isDelayed) return;
    pipeline.credit = 0;
    pipeline.nextBatch = 1;
    pipeline.isDelayed = true;
    delay(() => {
      pipeline.isDelayed = false;
      this.#advance(stream, pipeline);
    });
  }

  /** A new link starts without pipelines. */
  clear(): void {
    this.#streams.clear();
  }

  #advance(stream: string, pipeline: Pipeline): void {
    if (pipeline.unanswered.size > 0 || pipeline.isDelayed) return;
    if (pipeline.credit === 0) {
      pipeline.credit = pipeline.nextBatch;
      pipeline.nextBatch *= 2;
      this.#resume();
    }
    if (pipeline.unanswered.size === 0) this.#streams.delete(stream);
  }
}
