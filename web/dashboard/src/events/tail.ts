// One stream's live tail. While it is live it has a subscription; paused, it has none and reads pages of
// the past instead. Nothing is queued for a reader who looks elsewhere: the log keeps the place.

import type { Client, Gap, Incomplete, Subscription, SubscriptionState } from "@streamld/client";
import { addLosses } from "../../../client/src/protocol/incomplete.js";
import { count } from "../dom/format.js";
import { Observable } from "../dom/observable.js";
import type { Envelope } from "../gateway/event_text.js";
import { type StreamInfo, trimmedThrough } from "../gateway/stream_info.js";
import { wordsOf } from "./content.js";
import { rowOf } from "./event_row.js";
import { EventWindow } from "./event_window.js";
import { isFiltered, type Page, readAfter, readBefore, type Selection } from "./history.js";

/** Paused by the reader it stays so; by scrolling, it goes on when the end is reached again. */
export type TailState =
  | {
      readonly mode: "live";
      /** `ended`: the stream is, and all of it was read. `stale`: it may differ from its source. */
      readonly subscription: SubscriptionState | "ended" | "stale";
      /** Why it ended, if it did. */
      readonly reason: string;
    }
  | { readonly mode: "paused"; readonly by: "reader" | "scrolling" };

const firstEvents = 50;
const furthestCatchUp = 5000; // Who is further behind begins anew at the end.
const hopeless = 50_000; // As a machine that slept: it would show old events for minutes.

export class Tail {
  readonly window: EventWindow;
  readonly state = new Observable<TailState>({ mode: "paused", by: "scrolling" });
  /** How far a search has come that still finds nothing. */
  readonly searched = new Observable<number | undefined>(undefined);
  /** Why the reads that filled the window may have omitted events. */
  readonly losses = new Observable<Incomplete>(undefined);
  readonly #client: Client;
  readonly #of: Omit<Selection, "limit">;
  readonly #changed: () => void;
  readonly #signal: AbortSignal;
  #opened: Subscription | undefined;
  /** The log that the events are of. */
  #epoch: string | undefined;
  #doubts = 0;
  #isLive = false;
  #hasRead = false;
  #reading = false;
  /** The event that none is before, as far as was asked for. */
  #beginning: number | undefined;

  constructor(
    client: Client,
    of: Omit<Selection, "limit">,
    changed: () => void,
    signal: AbortSignal,
  ) {
    this.window = new EventWindow(!isFiltered(of) && !of.conflate && !of.search);
    this.#client = client;
    this.#of = of;
    this.#changed = changed;
    this.#signal = signal;
  }

  /** Whether an empty window means that there are no events. */
  get isKnown(): boolean {
    if (this.#of.search)
      return this.#beginning !== undefined || (this.#hasRead && this.window.from === 1);
    if (this.#isLive && !this.#opened?.hasEnded) return this.#opened?.state === "live";
    return this.#hasRead;
  }

  /** Goes on behind what is there, or at the end where that is too far. */
  follow(head: number): void {
    const { to: after } = this.window;
    const { stream, key, keyPrefix, where, conflate } = this.#of;
    const epoch = this.#epoch;
    const goesOn = after !== undefined && head - after <= furthestCatchUp;
    this.#opened?.close();
    if (!goesOn) this.#clear();
    const opened = this.#client.subscribe<string>(stream, {
      ...(goesOn ? { after, ...(epoch && { epoch }) } : { last: firstEvents }),
      ...(key && { key }),
      keyPrefix,
      where,
      conflate,
      signal: this.#signal,
      gap: (gap) => this.#meet(gap),
      onEvent: (event) => this.#take(event),
      onState: () => this.#tell(),
      onIncomplete: (incomplete) => this.#addLosses(incomplete),
      onStale: () => this.#tell(),
    });
    this.#opened = opened;
    this.#isLive = true;
    this.#tell();
    opened.closed.catch((error: unknown) => {
      if (opened === this.#opened)
        this.#tell(error instanceof Error ? error.message : String(error));
    });
  }

  /** Gives up catching up where that would take long. */
  keepUp(head: number): void {
    const isBehind = head - (this.window.to ?? head) > hopeless;
    if (this.#isLive && this.#opened?.state === "catching-up" && isBehind) this.follow(head);
  }

  /**
   * Which log the stream has now, if any: what is shown may be of another one. It counts when said twice, since an answer
   * may be older than the first event.
   */
  checkLog(epoch: string | undefined): void {
    const isOther = this.#epoch !== undefined && epoch !== this.#epoch;
    this.#doubts = isOther ? this.#doubts + 1 : 0;
    const hasEnded = this.#isLive && this.#opened?.hasEnded;
    // The gateway tells an open subscription, unless there is no such stream any more.
    if (this.#doubts < 2 || (this.#isLive && !hasEnded && epoch !== undefined)) return;
    if (hasEnded) {
      this.#clear();
      this.follow(0);
    }
    this.#replace(epoch === undefined ? gone : replaced);
    this.#changed();
  }

  /** The gateway does not report a trim to a reader who already has the events. */
  markRemoved(info: StreamInfo): void {
    if (info.epoch !== this.#epoch) return;
    if (this.window.markRemoved(trimmedThrough(info), info.compacted ? "compacted" : "trimmed"))
      this.#changed();
  }

  pause(by: "reader" | "scrolling"): void {
    this.#isLive = false;
    this.#opened?.close();
    this.state.set({ mode: "paused", by });
  }

  #take(event: Envelope): void {
    const row = rowOf(event);
    const isWanted = this.#of.search?.(wordsOf(row)) ?? true;
    this.window.append(isWanted ? [row] : [], event.sequence);
    if (isWanted) this.#changed();
  }

  #tell(reason = ""): void {
    if (!this.#isLive || !this.#opened) return;
    const { state, stale, position, epoch, hasEnded, endReason } = this.#opened;
    this.#hasRead ||= state === "live" || hasEnded === true;
    this.#epoch = epoch ?? this.#epoch;
    if (position !== undefined) this.window.startAt(position + 1);
    this.state.set({
      mode: "live",
      subscription: hasEnded ? "ended" : state === "live" && stale ? "stale" : state,
      reason: endReason ?? reason,
    });
  }

  /** Returns how many rows are new above the old ones. */
  async readOlder(): Promise<number> {
    const { from } = this.window;
    if (from === undefined || from <= 1 || from === this.#beginning) return 0;
    // In a live tail older events must not push out the newest.
    if (this.#isLive && this.window.isHalfFull) return 0;
    return this.#alone(async () => {
      const page = await readBefore(this.#selection, from, this.#signal, this.#searches);
      if (this.window.from !== from) return 0; // It moved on meanwhile.
      const added = this.window.prepend(page.rows, page.from);
      return added + this.#learnBeginning(page);
    });
  }

  /** One page more while paused. */
  async readNewer(): Promise<void> {
    const after = this.window.to ?? 0;
    await this.#alone(async () => {
      const page = await readAfter(this.#selection, after, this.#signal, this.#searches);
      if ((this.window.to ?? 0) !== after) return 0;
      this.window.append(page.rows, page.to);
      this.#addLosses(page.incomplete);
      this.#changed();
      return 0;
    });
  }

  /** Shows the events around a number, paused. What is read meanwhile for the old place is dropped. */
  async jump(sequence: number): Promise<void> {
    this.pause("scrolling");
    const signal = this.#signal;
    const newer = await readAfter(this.#selection, sequence - 1, signal, this.#searches);
    const end = Math.min(sequence, newer.head + 1); // There may be no such number yet.
    const older = await readBefore(this.#selection, end, signal, this.#searches);
    this.searched.set(undefined);
    this.#hasRead = true;
    this.#clear();
    this.#epoch = newer.epoch;
    this.window.setOldestAvailable(newer.oldestAvailable ?? newer.head + 1);
    this.window.startAt(older.from);
    this.window.append([...older.rows, ...newer.rows], newer.to);
    this.#addLosses(newer.incomplete);
    this.#learnBeginning(older);
    this.#changed();
  }

  get #selection(): Selection {
    return { ...this.#of, limit: this.window.pageLength };
  }

  readonly #searches = (sequence: number): void => {
    if (this.#of.search) this.searched.set(sequence);
  };

  async #alone(read: () => Promise<number>): Promise<number> {
    if (this.#reading) return 0;
    this.#reading = true;
    try {
      return await read();
    } finally {
      this.#reading = false;
      this.searched.set(undefined);
    }
  }

  /** Returns how many rows it takes to say that there is nothing before. */
  #learnBeginning({ from, head, oldestAvailable = head + 1, incomplete }: Page): number {
    this.#addLosses(incomplete);
    if (from <= oldestAvailable) this.#beginning = this.window.from;
    return this.window.setOldestAvailable(oldestAvailable);
  }

  #addLosses(incomplete: Incomplete): void {
    this.losses.set(addLosses(this.losses.value, { incomplete }));
  }

  #clear(): void {
    this.losses.set(undefined);
    this.window.clear();
    this.#beginning = undefined;
  }

  #replace(why: string): void {
    this.#clear();
    this.#epoch = undefined;
    this.window.mark(why);
  }

  #meet(gap: Gap): { readonly after: number } {
    const oldest = gap.oldestAvailable ?? gap.head + 1;
    if (gap.reason === "trimmed" && !gap.deleted) {
      this.window.setOldestAvailable(oldest);
      if (!this.window.isDense) this.window.mark(`Events up to ${count(oldest - 1)}: trimmed`);
      this.#changed();
      return { after: oldest - 1 };
    }
    const after = Math.max(oldest - 1, gap.head - firstEvents);
    this.#replace(gap.deleted || gap.head === 0 ? gone : replaced);
    this.window.startAt(after + 1);
    if (gap.deleted) this.#beginning = after + 1;
    this.#changed();
    return { after };
  }
}

const gone = "This stream was deleted. If it is created again, its events will appear here.";
const replaced =
  "This stream was replaced: it was restored from a backup, or deleted and created again.";
