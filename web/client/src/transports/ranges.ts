// Downloads NDJSON ranges for the subscriptions of one WebSocket.

import { Http, queryOf, readChunks } from "../protocol/http.js";
import type { Envelope } from "../protocol/wire.js";
import { nextTask, withTimeout } from "../scheduling/timers.js";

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
    try {
      const url = `${this.addresses.find("events", { stream })}?${queryOf(query)}`;
      const download = (request: AbortSignal, onProgress: () => void) =>
        this.#download(url, request, onProgress, (...line) => !signal.aborted && onEvent(...line));
      if (this.isAvailable) await withTimeout(stallTimeoutMs, download, undefined, [signal]);
    } catch {
      if (!signal.aborted) this.isAvailable = false;
    }
    this.#downloads -= 1;
    this.#waiting.shift()?.();
  }

  async #download(
    url: string,
    signal: AbortSignal,
    onProgress: () => void,
    onEvent: OnEvent,
  ): Promise<void> {
    const response = await this.send(url, {
      headers: { Accept: mediaType },
      redirect: "error",
      signal,
    });
    const { ok, headers, body } = response;
    if (!ok || !body || !headers.get("Content-Type")?.startsWith(mediaType)) return;
    let characters = 0;
    let partialLine = "";
    for await (const text of readChunks(response)) {
      const lines = text.split("\n");
      lines[0] = partialLine + lines[0];
      partialLine = lines.pop() ?? "";
      onProgress();
      for (const line of lines) {
        if (!onEvent(this.parse(line) as Envelope, line.length, headers)) return;
        characters += line.length;
        if (characters < charactersPerTask) continue;
        characters = 0;
        onProgress();
        await nextTask();
      }
    }
  }
}
