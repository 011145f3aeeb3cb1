// Downloads NDJSON ranges for the subscriptions of one WebSocket.

import { Http, queryOf } from "./http.js";
import { nextTask, startTimeout } from "./timers.js";
import type { Envelope } from "./wire.js";

/** Browsers open six HTTP/1.1 connections to a host, and the page needs some of them. */
const downloadsMax = 3;
const stallTimeoutMs = 5000;
/** After this much text, the page can render, and iterators can empty their queues. */
const charactersPerTask = 256 * 1024;
const mediaType = "application/x-ndjson";

/** Returns false to end the download. */
type OnEvent = (event: Envelope, size: number, headers: Headers) => boolean;

export class Ranges extends Http {
  /** False once a download has been blocked or has stalled, so that other subscriptions do not wait for the same. */
  isAvailable = "TextDecoderStream" in globalThis;
  readonly #waiting: (() => void)[] = [];
  #downloads = 0;

  /** Delivers the range or a prefix of it, which can be empty. Never rejects. */
  async read(stream: string, query: object, signal: AbortSignal, onEvent: OnEvent): Promise<void> {
    if (++this.#downloads > downloadsMax)
      await new Promise<void>((resume) => this.#waiting.push(resume));
    const request = new AbortController();
    signal.addEventListener("abort", () => request.abort());
    try {
      const url = `${this.addresses.find("events", { stream })}?${queryOf(query)}`;
      if (this.isAvailable && !signal.aborted)
        await this.#download(url, request.signal, (...line) => !signal.aborted && onEvent(...line));
    } catch {
      if (!signal.aborted) this.isAvailable = false;
    }
    request.abort();
    this.#downloads -= 1;
    this.#waiting.shift()?.();
  }

  async #download(url: string, signal: AbortSignal, onEvent: OnEvent): Promise<void> {
    const { ok, headers, body } = await rejectIfStalled(
      this.send(url, { headers: { Accept: mediaType }, redirect: "error", signal }),
    );
    if (!ok || !body || !headers.get("Content-Type")?.startsWith(mediaType)) return;
    let characters = 0;
    for await (const lines of readLines(body)) {
      for (const line of lines) {
        if (!onEvent(this.parse(line) as Envelope, line.length, headers)) return;
        characters += line.length;
        if (characters < charactersPerTask) continue;
        characters = 0;
        await nextTask();
      }
    }
  }
}

/** Yields the complete lines of each chunk, and drops an incomplete last line. */
async function* readLines(body: NonNullable<Response["body"]>): AsyncGenerator<string[]> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let partialLine = "";
  for (;;) {
    const { done, value } = await rejectIfStalled(reader.read());
    if (done) return;
    const lines = value.split("\n");
    lines[0] = partialLine + lines[0];
    partialLine = lines.pop() ?? "";
    yield lines;
  }
}

function rejectIfStalled<T>(step: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    step.finally(startTimeout(stallTimeoutMs, reject)).then(resolve, reject);
  });
}
