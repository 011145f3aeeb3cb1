// The part of a stream that the page holds: events in their order, a mark where some are missing, and
// never more than the limits, however long the tail runs. What was let go is read again from the log.

import { count } from "../dom/format.js";
import type { EventRow, MarkRow, Removal, TailRow } from "./event_row.js";

export interface WindowLimits {
  readonly rows: number;
  /** Characters of all payloads together. */
  readonly text: number;
}

const usual: WindowLimits = { rows: 2000, text: 16 * 1024 * 1024 };

export class EventWindow {
  #rows: TailRow[] = [];
  #text = 0;
  #from: number | undefined;
  #to: number | undefined;
  #oldestAvailable = 1;
  readonly #limits: WindowLimits;
  readonly isDense: boolean;

  /** `isDense`: each number is expected, since all events are asked for. */
  constructor(isDense: boolean, limits = usual) {
    this.isDense = isDense;
    this.#limits = limits;
  }

  get rows(): readonly TailRow[] {
    return this.#rows;
  }

  /** Of the events from this number on, up to `to`, all that are asked for are here. */
  get from(): number | undefined {
    return this.#from;
  }

  get to(): number | undefined {
    return this.#to;
  }

  get last(): EventRow | undefined {
    return this.#rows.findLast(isEvent);
  }

  /** How many more events make up a quarter of it, going by the size of those that it has. */
  get pageLength(): number {
    const room = this.#limits.text / (4 * (1 + this.#text / (this.#rows.length + 1)));
    return Math.max(1, Math.min(200, Math.floor(room)));
  }

  get isHalfFull(): boolean {
    return this.#rows.length > this.#limits.rows / 2 || this.#text > this.#limits.text / 2;
  }

  clear(): void {
    this.#rows = [];
    this.#text = 0;
    this.#from = undefined;
    this.#to = undefined;
  }

  /** Where an empty one begins. */
  startAt(sequence: number): void {
    this.#from ??= sequence;
  }

  /** Adds newer events, and lets the oldest go where there are too many. `to`: how far was read for them. */
  append(events: readonly EventRow[], to = events.at(-1)?.sequence): void {
    this.#from ??= events[0]?.sequence;
    this.#to = to ?? this.#to;
    for (const event of events) {
      const last = this.#rows.at(-1);
      if (this.isDense && last?.kind === "event" && event.sequence > last.sequence + 1) {
        this.#rows.push(this.#missing(last.sequence + 1, event.sequence - 1));
      }
      this.#rows.push(event);
      this.#text += event.text.length;
    }
    // A tenth more is borne, so that not every event moves the whole array.
    if (this.#rows.length > this.#limits.rows * 1.1 || this.#text > this.#limits.text * 1.1)
      this.#dropOldest();
  }

  /** Adds older events, and lets the newest go. Returns how many rows are new above the old ones. */
  prepend(events: readonly EventRow[], from = events[0]?.sequence): number {
    this.#from = from ?? this.#from;
    const before = this.#rows.length;
    // What a mark says of the beginning is over when there is something before it.
    const isMarked = events.length > 0 && this.#rows[0]?.kind === "mark";
    this.#rows = [...events, ...(isMarked ? this.#rows.slice(1) : this.#rows)];
    for (const event of events) this.#text += event.text.length;
    const added = this.#rows.length - before;
    if (!this.#isTooLarge()) return added;
    while (this.#isTooLarge() && this.#rows.length > added) this.#forget(this.#rows.pop());
    this.#to = this.last?.sequence;
    return added;
  }

  /** Says something behind the newest event. */
  mark(text: string): void {
    this.#rows.push({ kind: "mark", text, beside: this.last?.sequence ?? 0 });
  }

  /** Marks the events up to that number. Returns true if that has changed any of them. */
  markRemoved(through: number, removal: Removal): boolean {
    const isDue = (row: TailRow) =>
      isEvent(row) &&
      row.sequence <= through &&
      row.removal !== removal &&
      row.removal !== "trimmed";
    if (!this.#rows.some(isDue)) return false;
    this.#rows = this.#rows.map((row) => (isDue(row) ? { ...row, removal } : row));
    return true;
  }

  /** Says above the oldest event that the log still has that older ones are gone. Returns how many rows are new. */
  setOldestAvailable(sequence: number): number {
    this.#oldestAvailable = sequence;
    const top = this.#rows[0];
    if (sequence <= 1 || top?.kind !== "event" || top.sequence !== sequence) return 0;
    this.#rows.unshift(this.#missing(1, sequence - 1));
    return 1;
  }

  #missing(from: number, to: number): MarkRow {
    const which = from === to ? `Event ${count(from)}` : `Events ${count(from)} to ${count(to)}`;
    const why = to < this.#oldestAvailable ? "trimmed" : "not received";
    return { kind: "mark", text: `${which}: ${why}`, beside: to + 1 };
  }

  #dropOldest(): void {
    let dropped = 0;
    while (this.#isTooLarge(dropped) && dropped < this.#rows.length - 1) {
      this.#forget(this.#rows[dropped]);
      dropped += 1;
    }
    this.#rows.splice(0, dropped);
    this.#from = this.#rows.find(isEvent)?.sequence;
  }

  #isTooLarge(without = 0): boolean {
    return this.#rows.length - without > this.#limits.rows || this.#text > this.#limits.text;
  }

  #forget(row: TailRow | undefined): void {
    if (row?.kind === "event") this.#text -= row.text.length;
  }
}

const isEvent = (row: TailRow): row is EventRow => row.kind === "event";
