// Reads a range of a stream as NDJSON, one event a line, as another gateway takes them.

import { ask, problemOf, streamPath } from "../gateway/rest.js";

export interface Range {
  readonly stream: string;
  readonly from: number;
  readonly to: number;
  /** Empty for all. */
  readonly key: string;
}

/** `told`: how far it is. What is read the browser may keep on disk. */
export async function readRange(
  { stream, from, to, key }: Range,
  told: (sequence: number) => void,
  signal: AbortSignal,
): Promise<Blob> {
  const query = new URLSearchParams({ after: String(from - 1), ...(key && { key }) });
  const over = new AbortController(); // The gateway would go on to the head.
  const request = { headers: { Accept: "application/x-ndjson" }, isEndless: true };
  const ending = AbortSignal.any([signal, over.signal]);
  const answer = await ask(streamPath(stream, `/events?${query}`), ending, request);
  if (!answer.ok || !answer.body) throw problemOf(answer.status, await answer.text());
  const parts: Blob[] = [];
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const { done, value = "" } = await reader.read();
    const text = rest + value;
    const end = text.lastIndexOf("\n") + 1;
    const lines = text.slice(0, end);
    rest = text.slice(end);
    const last = lastNumber(lines);
    const isOver = last > to;
    parts.push(new Blob([isOver ? linesUpTo(lines, to) : lines]));
    if (last > 0) told(Math.min(last, to));
    if (done || isOver || last === to) break;
  }
  over.abort();
  return new Blob(parts, { type: "application/x-ndjson" });
}

/** The sequence of the first event in a result of `readRange`. Throws if the whole range was trimmed. */
export async function firstSequence(file: Blob): Promise<number> {
  if (file.size === 0) throw new Error("These events have been trimmed.");
  return numberOf(await file.slice(0, 4096).text());
}

// The number stands before all that an event's publisher has chosen but its stream's name, whose quotes are escaped.
const numberOf = (line: string): number => Number(/"sequence":(\d+)/.exec(line)?.[1] ?? 0);

const lastNumber = (lines: string): number =>
  numberOf(lines.slice(lines.lastIndexOf("\n", lines.length - 2) + 1));

const linesUpTo = (lines: string, to: number): string =>
  lines
    .split(/(?<=\n)/)
    .filter((line) => numberOf(line) <= to)
    .join("");
