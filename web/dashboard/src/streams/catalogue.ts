// Every stream's name and figures, in the order of names. However many there are, a look at the
// gateway costs a page of a thousand: what is in sight is asked for often, the rest in turn.

import { advance, type Pace, short } from "../gateway/pace.js";
import { readJson, streamPath } from "../gateway/rest.js";
import type { StreamInfo } from "../gateway/stream_info.js";

/** The same object for as long as the page lives; its figures change. */
export interface CatalogueEntry {
  info: StreamInfo;
  pace: Pace;
  /** The round in which it was seen last. */
  round: number;
}

interface StreamsAnswer {
  readonly streams: readonly StreamInfo[];
  readonly next?: string;
}

interface Wanted {
  readonly limit: number;
  readonly after?: string | undefined;
  readonly prefix?: string;
}

const pageLength = 1000;
const foundLength = 100;

export class Catalogue {
  readonly #byName = new Map<string, CatalogueEntry>();
  #entries: CatalogueEntry[] = [];
  #next: string | undefined;
  #round = 1;
  #isComplete = false;

  get entries(): readonly CatalogueEntry[] {
    return this.#entries;
  }

  /** Whether every stream has been seen. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Reads the next thousand; after the last ones it begins again. */
  async readNext(signal: AbortSignal): Promise<void> {
    const known = this.#entries.length;
    this.#next = await this.#read({ after: this.#next, limit: pageLength }, signal);
    if (this.#next === undefined) this.#endRound();
    // Many streams have been created since the last round, so the following pages have more of them.
    else if (
      this.#entries.length - known > pageLength / 2 ||
      this.#next === this.#entries.at(-1)?.info.stream
    )
      this.#isComplete = false;
  }

  /** What was not seen is gone: a gateway can come back with another store. */
  #endRound(): void {
    this.#isComplete = true;
    const isGone = ({ round }: CatalogueEntry) => round !== this.#round;
    if (this.#entries.some(isGone)) {
      for (const { info } of this.#entries.filter(isGone)) this.#byName.delete(info.stream);
      this.#entries = this.#entries.filter((entry) => !isGone(entry));
    }
    this.#round += 1;
  }

  /** Brings the given ones up to date, those whose names begin as what is searched, and some of the others. */
  async refresh(
    inSight: readonly CatalogueEntry[],
    search: string,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#entries.length > pageLength) {
      await this.#refresh(inSight, signal);
      // A new stream among very many is found by its name before its turn comes.
      if (search) await this.#read({ prefix: search, limit: foundLength }, signal);
    }
    await this.readNext(signal);
  }

  async #refresh(inSight: readonly CatalogueEntry[], signal: AbortSignal): Promise<void> {
    const [first] = inSight;
    if (first === undefined) return;
    const from = this.#entries.indexOf(first);
    const isOneRun = this.#entries[from + inSight.length - 1] === inSight.at(-1);
    if (isOneRun) {
      const after = this.#entries[from - 1]?.info.stream;
      await this.#read({ after, limit: inSight.length }, signal);
    } else await Promise.allSettled(inSight.map(({ info }) => this.#readOne(info.stream, signal)));
  }

  async #readOne(stream: string, signal: AbortSignal): Promise<void> {
    this.#learn([await readJson<StreamInfo>(streamPath(stream), signal)]);
  }

  async #read(wanted: Wanted, signal: AbortSignal): Promise<string | undefined> {
    const { limit, after, prefix } = wanted;
    const options = new URLSearchParams({
      limit: String(limit),
      ...(after !== undefined && { after }),
      ...(prefix !== undefined && { prefix }),
    });
    const answer = await readJson<StreamsAnswer>(`./streams?${options}`, signal);
    this.#learn(answer.streams);
    return answer.next;
  }

  #learn(streams: readonly StreamInfo[]): void {
    const last = this.#entries.at(-1)?.info.stream ?? "";
    let isInOrder = true;
    for (const info of streams) {
      const known = this.#byName.get(info.stream);
      const pace = advance(known?.pace, info.head, performance.now(), short);
      if (known) Object.assign(known, { info, pace, round: this.#round });
      else {
        const entry = { info, pace, round: this.#round };
        this.#byName.set(info.stream, entry);
        this.#entries.push(entry);
        isInOrder &&= compareNames(last, info.stream) < 0;
      }
    }
    // They come in their order, but for those that are new since the last round.
    if (!isInOrder) this.#entries.sort((a, b) => compareNames(a.info.stream, b.info.stream));
  }
}

/** The gateway's order: that of the names' bytes in UTF-8, which is that of code points, not of UTF-16. */
export function compareNames(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i += 1) {
    if (a.charCodeAt(i) !== b.charCodeAt(i))
      return (a.codePointAt(i) ?? 0) - (b.codePointAt(i) ?? 0);
  }
  return a.length - b.length;
}
