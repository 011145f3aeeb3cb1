// A link of 32 kbit/s, which is slower than the client assumes. It runs on a `Clock`, so a transfer takes no real time.

import WebSocket from "ws";

const bytesPerMs = 4;
const pieceBytes = 16_000;
/** Anything shorter crosses at once, so that the clock does not advance while the client waits for the gateway. */
const delayedBytesMin = 2000;

export class SlowLink {
  #transfers = new Set();

  get isBusy() {
    return this.#transfers.size > 0;
  }

  /** The options of a client. With `buffers`, a response arrives only when it is complete. */
  options({ buffers = false } = {}) {
    return { WebSocket: this.#socketClass(), fetch: (url, init) => this.#fetch(url, init, buffers) };
  }

  async #cross(bytes, signal) {
    signal.throwIfAborted();
    if (bytes < delayedBytesMin) return;
    await new Promise((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        this.#transfers.delete(timer);
        signal.removeEventListener("abort", finish);
        resolve();
      };
      const timer = setTimeout(finish, bytes / bytesPerMs);
      this.#transfers.add(timer);
      signal.addEventListener("abort", finish);
    });
    signal.throwIfAborted();
  }

  async #fetch(url, init, buffers) {
    const { body = "", signal } = init;
    await this.#cross(body.length, signal);
    const response = await fetch(url, init);
    if (!response.body) return response;
    if (buffers) {
      const text = await response.text();
      await this.#cross(text.length, signal);
      return new Response(text, response);
    }
    const transform = async (chunk, output) => {
      for (let start = 0; start < chunk.length; start += pieceBytes) {
        const piece = chunk.subarray(start, start + pieceBytes);
        await this.#cross(piece.length, signal);
        output.enqueue(piece);
      }
    };
    return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
  }

  /** One direction of a WebSocket, in which a message waits for those before it. */
  #queue(signal) {
    let last = Promise.resolve();
    return (message, deliver) => {
      last = last.then(() => this.#cross(message.length, signal)).then(deliver, () => {});
    };
  }

  #socketClass() {
    const queue = (signal) => this.#queue(signal);
    return class extends WebSocket {
      #closed = new AbortController();
      #upload = queue(this.#closed.signal);
      #download = queue(this.#closed.signal);

      send(text) {
        this.#upload(text, () => super.send(text));
      }

      emit(name, ...values) {
        if (name === "message") this.#download(values[0], () => super.emit(name, ...values));
        else super.emit(name, ...values);
      }

      close(...values) {
        this.#closed.abort();
        super.close(...values);
      }
    };
  }
}
