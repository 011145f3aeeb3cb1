// One client's connection to a gateway or proxy, which can be stalled and cut. Unlike the clients of the integration tests it
// keeps nothing that it has handed on, and a broken connection is an outcome, not an error.

import http from "node:http";
import { constants } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import WebSocket from "ws";
import { patiently } from "./patience.mjs";

/** What gateways and proxies answer while a gateway or its store is away, or a client was too slow to ask. */
const passingStatuses = new Set([408, 502, 503, 504]);

/** The HTTP/2 error codes that a restart, an aborted response or a cut can cause. */
const passingResets = new Set(["NO_ERROR", "INTERNAL_ERROR", "REFUSED_STREAM", "CANCEL"].map((name) => constants[`NGHTTP2_${name}`]));

const isProtocolError = ({ code, cause, rstCode = 0 }) =>
  code?.startsWith("HPE_") || cause?.code === "ERR_HTTP2_ERROR" || !passingResets.has(rstCode);

export const isPassingError = (message) => message["@type"] === "Error" && ["shutting-down", "store-unavailable"].includes(message.type);

export const unexpected = ({ status, text }) => new Error(`the answer is ${status} ${text}`);

const attemptsMax = 600;

/** Repeats `attempt(how many were made before)` until it gives something. */
export async function insist(what, attempt) {
  for (let made = 0; made < attemptsMax; made += 1) {
    const result = await patiently(attempt(made), `the answer to ${what}`);
    if (result !== undefined && result !== null) return result;
    await pause(100);
  }
  throw new Error(`${what} failed ${attemptsMax} times`);
}

/** The body of a GET, over a connection of its own. */
export async function textOf({ port }, path) {
  const line = new Line({ port });
  const answer = await insist(`GET ${path}`, () => line.request("GET", path)).finally(() => line.cut());
  if (answer.status !== 200) throw unexpected(answer);
  return answer.text;
}

export class Line {
  #agent = null;
  #source = null;
  #cut = null;
  #isStalled = false;

  /** `tally` counts requests. With `http2`, an Http2Client, each request is a stream on a connection that other lines share. */
  constructor({ port, http2 }, tally = { requests: 0 }) {
    Object.assign(this, { port, http2, tally });
  }

  /**
   * Resolves to {status, headers, text} at the end of the answer, or to null: ask again. `onBytes` takes the body of a 200 as
   * it comes, and then there is no text.
   */
  request(method, path, { headers, body, onBytes } = {}) {
    this.tally.requests += 1;
    return new Promise((resolve, reject) => {
      let isAnswered = false;
      const onError = (error) => {
        if (isProtocolError(error)) reject(error);
        else if (!isAnswered) resolve(null);
      };
      const onResponse = (response) => {
        isAnswered = true;
        this.#cut = () => response.destroy(); // The request's would drop what is unread, and let the answer end as if whole.
        const status = response.statusCode;
        const parts = [];
        this.#read(response, "data", status === 200 && onBytes ? onBytes : (bytes) => parts.push(bytes), reject);
        let isWhole = false;
        response.on("error", onError);
        response.on("end", () => (isWhole = true));
        response.on("close", () =>
          resolve(isWhole && !passingStatuses.has(status) ? { status, headers: response.headers, text: `${Buffer.concat(parts)}` } : null),
        );
      };
      this.#send({ method, path, headers, body }, onResponse, onError);
    });
  }

  #send({ body, ...options }, onResponse, onError) {
    if (this.http2) {
      const { response, cancel } = this.http2.request({ ...options, body });
      this.#cut = cancel;
      response.then(onResponse, onError);
    } else {
      this.#agent ??= new http.Agent({ keepAlive: true });
      const request = http.request({ ...options, host: "127.0.0.1", port: this.port, agent: this.#agent });
      this.#cut = () => request.destroy();
      request.on("response", onResponse).on("error", onError).end(body);
    }
  }

  /** Sends `first` over a new WebSocket, and calls `onMessage(message, socket)` until that has closed. */
  converse(first, onMessage) {
    this.tally.requests += 1;
    return new Promise((resolve, reject) => {
      const socket = new WebSocket(`ws://127.0.0.1:${this.port}/replication`, { perMessageDeflate: false });
      this.#cut = () => socket.terminate();
      socket.on("unexpected-response", (_, { statusCode }) => {
        if (!passingStatuses.has(statusCode)) reject(new Error(`the handshake is answered with ${statusCode}`));
        socket.terminate();
      });
      socket.on("open", () => {
        socket.send(JSON.stringify(first));
        this.#read(socket, "message", (bytes) => onMessage(JSON.parse(bytes), socket), reject);
      });
      socket.on("error", (error) => {
        if (error.code?.startsWith("WS_ERR_")) reject(error);
      });
      socket.on("close", (code, reason) => {
        if ([1002, 1003, 1007, 1008, 1009, 1011].includes(code)) reject(new Error(`closed with ${code} ${reason}`));
        else resolve();
      });
    });
  }

  /** Reads nothing until resume(), also on later connections. */
  stall() {
    this.#isStalled = true;
    this.#source?.pause();
  }

  resume() {
    this.#isStalled = false;
    this.#source?.resume();
  }

  /** Ends what is under way, and the connection unless it is shared. The next request makes a new one. */
  cut() {
    this.#cut?.();
    this.#agent?.destroy();
    this.#agent = null;
  }

  #read(source, eventName, take, reject) {
    this.#source = source;
    source.on(eventName, (bytes) => {
      try {
        take(bytes);
      } catch (error) {
        reject(error);
      }
    });
    if (this.#isStalled) source.pause();
  }
}
