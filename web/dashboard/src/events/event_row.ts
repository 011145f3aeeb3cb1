// One event as the tail keeps it: its payload as text, which is smaller than the value and has a size.

import type { Envelope } from "../gateway/event_text.js";
import type { Content } from "./content.js";
import { contentOf } from "./content.js";

export type Removal = "trimmed" | "compacted";

export interface EventRow extends Content {
  readonly kind: "event";
  readonly sequence: number;
  readonly createdAt: number;
  readonly isSnapshot: boolean;
  readonly key?: string;
  readonly contentType?: string;
  /** It says that its key is gone, and has no payload. */
  readonly isTombstone?: boolean;
  /** What has happened to the event since the page received it. */
  readonly removal?: Removal;
}

/** What is said between events: that some are gone, that the log is another one. */
export interface MarkRow {
  readonly kind: "mark";
  readonly text: string;
  /** The event that it stands before, or behind where there is none yet. */
  readonly beside: number;
}

export type TailRow = EventRow | MarkRow;

export function rowOf(event: Envelope): EventRow {
  const { sequence, createdAt, isSnapshot, key, contentType, payload } = event;
  return {
    kind: "event",
    sequence,
    createdAt,
    isSnapshot,
    ...contentOf(payload),
    ...(event.deleted && { isTombstone: true, text: "" }),
    ...(key !== undefined && { key }),
    ...(contentType !== undefined && { contentType }),
  };
}

export const keyOf = (row: TailRow): string | number =>
  row.kind === "event" ? row.sequence : `mark ${row.beside}`;
