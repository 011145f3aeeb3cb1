// Reads parts of a stream's past for the tail.

import type { Incomplete } from "@streamld/client";
import { queryOf } from "../../../client/src/protocol/http.js";
import { addLosses } from "../../../client/src/protocol/incomplete.js";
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
  readonly incomplete: Incomplete;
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
  let incomplete: Incomplete;
  for (let from = after; ;) {
    const page = await readRows(wanted, { after: from }, signal);
    incomplete = addLosses(incomplete, page);
    if (!(wanted.search || isFiltered(wanted)) || page.rows.length > 0 || page.to >= page.head)
      return { ...page, from: after + 1, incomplete };
    from = page.to;
    told(from);
  }
}

/** Returns the selected events just before a sequence number. A search reads pages until it finds one. */
export async function readBefore(
  wanted: Selection,
  before: number,
  signal: AbortSignal,
  told: Told = () => {},
): Promise<Page> {
  for (let end = before; ;) {
    const page = await readRows(wanted, { before: end }, signal);
    if (page.rows.length > 0 || page.from <= (page.oldestAvailable ?? Infinity)) {
      const omitted = page.rows.at(-wanted.limit - 1);
      const from = omitted ? omitted.sequence + 1 : page.from;
      // A page that ends exactly at the oldest event is complete, so only the next one reports the trim.
      const mayHideTrim = from > 1 && from === page.oldestAvailable && !page.incomplete;
      const { incomplete } = mayHideTrim ? await readRows(wanted, { before: from }, signal) : page;
      return { ...page, incomplete, rows: page.rows.slice(-wanted.limit), from, to: before - 1 };
    }
    end = page.from;
    told(end);
  }
}

async function readRows(
  { stream, key, keyPrefix, where, search, limit }: Selection,
  start: { readonly after: number } | { readonly before: number },
  signal: AbortSignal,
): Promise<Page> {
  const options = queryOf({
    ...start,
    strict: false, // The tail shows a trim itself, and notices a restore by the epoch.
    limit: search ? most : limit,
    key: key || undefined,
    keyPrefix,
    where,
  });
  const page = readPage(await readText(streamPath(stream, `/events?${options}`), signal));
  const rows = rowsOf(page);
  const { after, next, head, epoch, oldestAvailable } = page;
  const wanted = search ? rows.filter((row) => search(wordsOf(row))) : rows;
  return {
    rows: wanted,
    from: after + 1,
    to: next,
    head,
    epoch,
    oldestAvailable,
    incomplete: addLosses(undefined, page),
  };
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
