// Remembers in which epoch the application has received each event, so that `saveOffset` can name that epoch. A restore
// reuses sequence numbers, and an offset from before it would skip the events that now have them.

/** The events that one subscription or read has delivered in one epoch. */
export interface Delivery {
  readonly stream: string;
  readonly consumer?: string | undefined;
  /** Undefined at first if the stream was created after the subscription began. */
  epoch: string | undefined;
  readonly first: number;
  last: number;
  /** True while the body of a loop is processing the event `last`. */
  isInLoop?: boolean;
}

const finishedMax = 1000;

export class Deliveries {
  /** Each set is in the order of creation, so newer epochs come later. */
  readonly #byStream = new Map<string, Set<Delivery>>();
  readonly #finished: Delivery[] = [];

  add(delivery: Delivery): void {
    const { stream } = delivery;
    this.#byStream.set(stream, (this.#byStream.get(stream) ?? new Set<Delivery>()).add(delivery));
  }

  /** The delivery gets no more events. The application may still be processing them, so it is kept for a while. */
  finish(delivery: Delivery | undefined): void {
    if (!delivery || this.#finished.push(delivery) <= finishedMax) return;
    const oldest = this.#finished.shift() as Delivery;
    const others = this.#byStream.get(oldest.stream);
    others?.delete(oldest);
    if (!others?.size) this.#byStream.delete(oldest.stream);
  }

  /**
   * If the number was delivered in several epochs, the consumer's own subscriptions decide, then a loop that is
   * processing the event, and then the newest delivery.
   */
  epochOf(stream: string, consumer: string, offset: number): string | undefined {
    let epoch: string | undefined;
    let best = 0;
    for (const one of this.#byStream.get(stream) ?? []) {
      const rank =
        (one.consumer === consumer ? 2 : 0) + (one.isInLoop && one.last === offset ? 1 : 0);
      if (offset < one.first || offset > one.last || rank < best) continue;
      best = rank;
      epoch = one.epoch;
    }
    return epoch;
  }
}
