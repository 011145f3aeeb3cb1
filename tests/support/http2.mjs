// An HTTP/2 client without TLS, whose responses look like those of node:http.

import http2 from "node:http2";
import net from "node:net";
import { Readable } from "node:stream";

// The tests are meant to reach the gateway's limits, not those of Node.
const sessionOptions = { maxSessionMemory: 1024, maxSendHeaderBlockLength: 1 << 20, maxHeaderListPairs: 2000 };

/** Converts HTTP/1.1 headers. A chunked body becomes a body of unknown length. */
function requestFields({ method, path, headers = {}, body }) {
  const lowercase = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const { host, "transfer-encoding": isChunked, ...fields } = lowercase;
  if (body !== undefined && !isChunked) fields["content-length"] ??= Buffer.byteLength(body);
  return { ":method": method, ":path": path, ":authority": host, ...fields };
}

/** Node also emits `end` for a stream that lost its connection. The response that this resolves to fails instead. */
function responseOf(stream, cancel) {
  const response = new Readable({
    read: () => stream.resume(),
    destroy(error, done) {
      if (!response.complete) cancel();
      done(error);
    },
  });
  response.on("error", () => {});
  stream.on("data", (bytes) => response.push(bytes) || stream.pause());
  stream.on("end", () => {
    response.complete = !stream.destroyed && !stream.rstCode;
    if (response.complete) response.push(null);
  });
  return new Promise((resolve, reject) => {
    stream.on("response", ({ ":status": statusCode, ...fields }, _flags, rawHeaders) => {
      const headers = Object.fromEntries(Object.entries(fields)); // Drops the symbol that Node adds.
      resolve(Object.assign(response, { statusCode, headers, rawHeaders }));
    });
    let cause;
    stream.on("error", (error) => (cause = error.cause ?? error));
    stream.on("close", () => {
      if (response.complete && response.statusCode) return;
      const error = new Error(`the HTTP/2 stream was aborted with code ${stream.rstCode}`, { cause });
      Object.assign(error, { code: cause?.syscall ? cause.code : "ECONNRESET", rstCode: stream.rstCode });
      reject(error);
      setImmediate(() => response.destroy(error)); // Lets the reader take the data that preceded the reset.
    });
  });
}

/** Multiplexes its requests on one connection, and replaces it after GOAWAY or a failure. An idle client lets the process exit. */
export class Http2Client {
  #address;
  #connection = null;

  /** `address` is a port of 127.0.0.1, or the path of a Unix socket. */
  constructor(address) {
    this.#address = address;
  }

  /** Takes and returns the same as openRequest() in protocol.mjs. */
  request(options) {
    if (!this.#connection || this.#connection.session.closed || this.#connection.session.destroyed) this.#connect();
    const connection = this.#connection;
    const { body, isStreaming = false, fresh = false } = options;
    // stream.close() would complete the request body before it resets the stream.
    const cancellation = new AbortController();
    const cancel = () => cancellation.abort();
    const request = connection.session.request(requestFields(options), {
      endStream: body === undefined && !isStreaming,
      signal: cancellation.signal,
    });
    connection.streams += 1;
    connection.session.ref();
    request.on("close", () => {
      connection.streams -= 1;
      if (fresh) connection.session.destroy();
      else if (connection.streams === 0) connection.session.unref();
    });
    if (body !== undefined) request.end(body);
    return { request, response: responseOf(request, cancel), cancel };
  }

  disconnect() {
    this.#connection?.socket.destroy();
    this.#connection = null;
  }

  #connect() {
    const isPort = typeof this.#address === "number";
    const socket = net.connect(isPort ? { host: "127.0.0.1", port: this.#address } : { path: this.#address });
    const origin = isPort ? `http://127.0.0.1:${this.#address}` : "http://localhost";
    const session = http2.connect(origin, { ...sessionOptions, createConnection: () => socket });
    session.on("error", () => {}); // Each stream reports it.
    this.#connection = { socket, session, streams: 0 };
  }
}
