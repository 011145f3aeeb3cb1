// Reads parts of a stream's past for the tail.

import { queryOf } from "../../../client/src/http.js";
import { envelopesOf, type PageText, readEnvelope, readPage } from "../gateway/event_text.js";
import { readText, streamPath } from "../gateway/rest.js";
import { wordsOf } from "./content.js";
import { type EventRow, rowOf } from "./event_row.js";
import type { Search } from "./search.js";

/** Which events are asked for. */
export interface Selection {
  readonly stream: string;
  /** Empty for all. */
  readonly key: string;
  readonly keyPrefix?: string | undefined;
  readonly where?: readonly string[] | undefined;
  /** Applies only to live events. */
  readonly conflate?: string | undefined;
  readonly search: Search;
  readonly limit: number;
}

/** All that were asked for among the numbers `from` to `to`. */
export interface Page {
  readonly rows: readonly EventRow[];
  readonly from: number;
  readonly to: number;
  readonly head: number;
  readonly epoch: string | undefined;
  readonly oldestAvailable: number | undefined;
}

export const isFiltered = ({ key, keyPrefix, where }: Omit<Selection, "limit">): boolean =>
  Boolean(key || keyPrefix || where);

const most = 1000; // Events that the gateway gives at once.

/** Called while it looks further, with the number that it has come to. */
type Told = (sequence: number) => void;

export async function readAfter(
  wanted: Selection,
  after: number,
  signal: AbortSignal,
  told: Told = () => {},
): Promise<Page> {
  for (let from = after; ; ) {
    const page = await readRows(wanted, from, wanted.search ? most : wanted.limit, signal);
    if (!(wanted.search || isFiltered(wanted)) || page.rows.length > 0 || page.to >= page.head)
      return { ...page, from: after + 1 };
    from = page.to;
    told(from);
  }
}

/**
 * The events just before a number. Those of one key may lie far back: each look reaches ten times further than the one
 * before, and the newest of what it finds are taken.
 */
export async function readBefore(
  wanted: Selection,
  before: number,
  signal: AbortSignal,
  told: Told = () => {},
): Promise<Page> {
  let reach = wanted.search ? most : wanted.limit;
  for (let end = before; ; reach *= isFiltered(wanted) ? 10 : 1) {
    const after = Math.max(0, end - 1 - reach);
    const found = await readBetween(wanted, after, end, signal);
    if (found.rows.length > 0 || after === 0 || after < (found.oldestAvailable ?? 1)) return found;
    end = after + 1;
    told(end);
  }
}

async function readBetween(
  wanted: Selection,
  from: number,
  before: number,
  signal: AbortSignal,
): Promise<Page> {
  const limit = isFiltered(wanted) ? most : Math.max(1, Math.min(most, before - 1 - from));
  let rows: readonly EventRow[] = [];
  let isCut = false;
  for (let after = from; ; ) {
    const page = await readRows(wanted, after, limit, signal);
    const found = [...rows, ...page.rows.filter((row) => row.sequence < before)];
    isCut ||= found.length > wanted.limit;
    rows = found.slice(-wanted.limit);
    after = page.to;
    if (after < before - 1 && after < page.head) continue;
    const first = isCut ? (rows[0]?.sequence ?? from + 1) : from + 1;
    return { ...page, rows, from: first, to: before - 1 };
  }
}

async function readRows(
  { stream, key, keyPrefix, where, search }: Selection,
  after: number,
  limit: number,
  signal: AbortSignal,
): Promise<Page> {
  const options = queryOf({ after, limit, key: key || undefined, keyPrefix, where });
  const page = readPage(await readText(streamPath(stream, `/events?${options}`), signal));
  const rows = rowsOf(page);
  const { next, head, epoch, oldestAvailable } = page;
  const wanted = search ? rows.filter((row) => search(wordsOf(row))) : rows;
  return { rows: wanted, from: after + 1, to: next, head, epoch, oldestAvailable };
}

export const rowsOf = ({ events }: PageText): readonly EventRow[] =>
  envelopesOf(events).map((text) => rowOf(readEnvelope(text)));

export async function readOne(
  stream: string,
  sequence: number,
  signal: AbortSignal,
): Promise<EventRow> {
  return rowOf(readEnvelope(await readText(streamPath(stream, `/events/${sequence}`), signal)));
}
