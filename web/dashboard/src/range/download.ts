// Reads the events or the current rows of a stream as NDJSON, in the form that another gateway accepts.

import type { Incomplete } from "@streamld/client";
import { queryOf } from "../../../client/src/protocol/http.js";
import { noticeOf } from "../../../client/src/protocol/incomplete.js";
import type { Envelope } from "../../../client/src/protocol/wire.js";
import { ask, requireType, streamPath } from "../gateway/rest.js";

export interface DownloadRequest {
  readonly stream: string;
  readonly key: string | undefined;
  /** The caller must abort it afterwards, because the gateway continues to the head. */
  readonly signal: AbortSignal;
  readonly onProgress: (sequence: number) => void;
}

export interface Download {
  readonly file: Blob;
  readonly incomplete: Incomplete;
}

const type = "application/x-ndjson";

export function failAsInterrupted(): never {
  throw new Error(
    "The download was interrupted by a trim, a restore or a lost connection. No file was saved.",
  );
}

/** `first` and `last` are the sequence numbers in the file. The browser can keep the file's parts on disk. */
export async function readRange(
  request: DownloadRequest,
  start: object,
  to: number,
): Promise<Download & { readonly first: number; readonly last: number }> {
  const parts: Blob[] = [];
  let [first, last] = [0, 0];
  const incomplete = await readLines(request, start, (lines) => {
    const isOver = lastNumber(lines) >= to;
    const wanted = isOver ? linesUpTo(lines, to) : lines;
    parts.push(new Blob([wanted]));
    first ||= numberOf(wanted);
    last = lastNumber(wanted) || last;
    return !isOver;
  });
  return { file: new Blob(parts, { type }), incomplete, first, last };
}

/** Reads the newest event of each key that has not been deleted. */
export async function readTable(
  request: DownloadRequest,
): Promise<Download & { readonly rows: number }> {
  // If compaction overtakes the read, a later event can replace or delete a row.
  const rows = new Map<string | undefined, string>();
  const incomplete = await readLines(request, { from: "latest" }, (lines) => {
    for (const line of splitLines(lines)) {
      const { key, deleted } = JSON.parse(line) as Envelope;
      rows.delete(key);
      if (key !== undefined && !deleted) rows.set(key, line);
    }
    return true;
  });
  return { file: new Blob([...rows.values()], { type }), incomplete, rows: rows.size };
}

/** Passes whole lines to `take` until that returns false. Throws if the response is cut short. */
async function readLines(
  { stream, key, signal, onProgress }: DownloadRequest,
  start: object,
  take: (lines: string) => boolean,
): Promise<Incomplete> {
  const path = streamPath(stream, `/events?${queryOf({ ...start, key })}`);
  const { response: answer } = await ask(path, signal, {
    headers: { Accept: type },
    isEndless: true,
  });
  if (answer.status === 409) failAsInterrupted();
  await requireType(answer, type);
  if (!answer.body) failAsInterrupted();
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const { done, value = "" } = await reader.read().catch(failAsInterrupted);
    if (done && rest) failAsInterrupted();
    const text = rest + value;
    const lines = text.slice(0, text.lastIndexOf("\n") + 1);
    rest = text.slice(lines.length);
    if (done || (lines && !take(lines))) return noticeOf(answer.headers).incomplete;
    onProgress(lastNumber(lines || rest));
  }
}

/** Each line keeps its line break. */
const splitLines = (lines: string): string[] => lines.match(/[^\n]*\n/g) ?? [];

// The number stands before all that an event's publisher has chosen but its stream's name, whose quotes are escaped.
const numberOf = (line: string): number => Number(/"sequence":(\d+)/.exec(line)?.[1] ?? 0);

const lastNumber = (lines: string): number =>
  numberOf(lines.slice(lines.lastIndexOf("\n", lines.length - 2) + 1));

const linesUpTo = (lines: string, to: number): string =>
  splitLines(lines)
    .filter((line) => numberOf(line) <= to)
    .join("");
