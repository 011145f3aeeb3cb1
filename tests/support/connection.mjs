// A client's connection to a gateway or proxy, which a test can pause and close. It carries one request or WebSocket at a time.
// A failure that a restart or close() can cause has `isTransient` set. A protocol violation does not.

import http from "node:http";
import { constants } from "node:http2";
import WebSocket from "ws";
import { Answer } from "./http.mjs";
import { openRequest } from "./protocol.mjs";

const transientResets = new Set(["NO_ERROR", "INTERNAL_ERROR", "REFUSED_STREAM", "CANCEL"].map((name) => constants[`NGHTTP2_${name}`]));
const errorCloseCodes = new Set([1002, 1003, 1007, 1008, 1009, 1011]);

const isProtocolError = ({ code, cause, rstCode = 0 }) =>
  /^(HPE|WS_ERR)_/.test(code) || cause?.code === "ERR_HTTP2_ERROR" || !transientResets.has(rstCode);
const classify = (error) => Object.assign(error, { isTransient: !isProtocolError(error) });

export const isTransientStatus = (status) => [408, 502, 503, 504].includes(status);
export const isTransientMessage = (message) => message["@type"] === "Error" && ["shutting-down", "store-unavailable"].includes(message.type);

export class Connection {
  #agent = null;
  #source = null;
  #cancel = null;
  #isPaused = false;

  /**
   * By default, requests use the connection pool and the HTTP version of the test run.
   * @param {{port: number, headers?: object, http2?: import("./http2.mjs").Http2Client}} target `http2` carries the requests if given.
   * @param {{isDedicated?: boolean, tally?: {requests: number}}} [options] A dedicated connection keeps its own HTTP/1.1 socket.
   */
  constructor(target, { isDedicated = false, tally = { requests: 0 } } = {}) {
    Object.assign(this, { target, isDedicated, tally });
  }

  /**
   * Takes the options of openRequest(). If `onOpen` is given, it returns a function that consumes the body of a 200 response.
   * @returns {Promise<Answer & {isComplete: boolean}>} Resolves when the response has ended or was aborted.
   */
  request({ onOpen, ...options }) {
    this.tally.requests += 1;
    return new Promise((resolve, reject) => {
      const onError = (error) => isProtocolError(error) && reject(error);
      const onResponse = (response) => {
        const parts = [];
        let isComplete = false;
        response.on("error", onError).on("end", () => (isComplete = true));
        response.on("close", () => resolve(Object.assign(new Answer(response, Buffer.concat(parts)), { isComplete })));
        // Destroying the request instead would discard unread data, and the response would seem complete.
        this.attach(response, () => response.destroy());
        response.on("data", catching(response.statusCode === 200 && onOpen ? onOpen(response.headers) : (bytes) => parts.push(bytes), reject));
      };
      const { request, response, cancel } = this.#open({ ...options, headers: { ...this.target.headers, ...options.headers } });
      this.#cancel = cancel;
      request.on("error", onError);
      response.then(catching(onResponse, reject), (error) => reject(classify(error)));
    });
  }

  #open(options) {
    if (this.target.http2) return this.target.http2.request(options);
    if (!this.isDedicated) return openRequest(this.target, options);
    this.#agent ??= new http.Agent({ keepAlive: true });
    const request = http.request({ ...options, host: "127.0.0.1", port: this.target.port, agent: this.#agent }).end(options.body);
    const response = new Promise((resolve, reject) => request.on("response", resolve).on("error", reject));
    return { request, response, cancel: () => request.destroy() };
  }

  /** Opens a WebSocket, calls `onOpen()` and then `onMessage(message, socket)`, and resolves when the socket has closed. */
  webSocket({ path = "/replication", headers, onOpen, onMessage }) {
    this.tally.requests += 1;
    return new Promise((resolve, reject) => {
      const options = { headers: { ...this.target.headers, ...headers }, perMessageDeflate: false };
      const socket = new WebSocket(`ws://127.0.0.1:${this.target.port}${path}`, options);
      const receive = (bytes, isBinary) => onMessage(isBinary ? { "@type": "binary" } : JSON.parse(bytes), socket);
      const cancel = () => socket.terminate();
      this.#cancel = cancel;
      socket.on("unexpected-response", (_, { statusCode: status }) => {
        reject(Object.assign(new Error(`the handshake failed with status ${status}`), { status, isTransient: isTransientStatus(status) }));
        cancel();
      });
      socket.on("open", () => this.attach(socket, cancel));
      socket.on("open", catching(onOpen, reject)).on("message", catching(receive, reject));
      socket.on("error", (error) => reject(classify(error)));
      socket.on("close", (code, reason) => (errorCloseCodes.has(code) ? reject(new Error(`closed with ${code} ${reason}`)) : resolve()));
    });
  }

  /** Sends a message on the open WebSocket. */
  send(message) {
    this.#source.send(JSON.stringify(message));
  }

  /** Stops reading until resume(). This also applies to later requests. */
  pause() {
    this.#isPaused = true;
    this.#source?.pause();
  }

  resume() {
    this.#isPaused = false;
    this.#source?.resume();
  }

  /** Aborts the current request or WebSocket. The next request reconnects. */
  close() {
    this.#cancel?.();
    this.#agent?.destroy();
    this.#agent = null;
  }

  /** @protected Sets the response or socket that send(), pause() and close() apply to. */
  attach(source, cancel) {
    this.#source = source;
    this.#cancel = cancel;
    if (this.#isPaused) source.pause();
  }
}

function catching(listener, onError) {
  return (...args) => {
    try {
      listener(...args);
    } catch (error) {
      onError(error);
    }
  };
}
