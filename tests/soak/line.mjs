// One client's connection to a gateway or proxy, which can be stalled and cut. Unlike the clients of the integration tests it
// keeps nothing that it has handed on, and a broken connection is an outcome, not an error.

import http from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import WebSocket from "ws";
import { patiently } from "./patience.mjs";

/** What gateways and proxies answer while a gateway or its store is away, or a client was too slow to ask. */
const passingStatuses = new Set([408, 502, 503, 504]);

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
  const line = new Line(port);
  const answer = await insist(`GET ${path}`, () => line.request("GET", path)).finally(() => line.cut());
  if (answer.status !== 200) throw unexpected(answer);
  return answer.text;
}

export class Line {
  #agent = null;
  #source = null;
  #cut = null;
  #isStalled = false;

  /** `tally` counts requests. */
  constructor(port, tally = { requests: 0 }) {
    Object.assign(this, { port, tally });
  }

  /**
   * Resolves to {status, headers, text} at the end of the answer, or to null: ask again. `onBytes` takes the body of a 200 as
   * it comes, and then there is no text.
   */
  request(method, path, { headers, body, onBytes } = {}) {
    this.tally.requests += 1;
    this.#agent ??= new http.Agent({ keepAlive: true });
    return new Promise((resolve, reject) => {
      const request = http.request({ host: "127.0.0.1", port: this.port, method, path, headers, agent: this.#agent });
      this.#cut = () => request.destroy();
      let isAnswered = false;
      request.on("error", (error) => {
        if (error.code?.startsWith("HPE_")) reject(error);
        else if (!isAnswered) resolve(null);
      });
      request.on("response", (response) => {
        isAnswered = true;
        this.#cut = () => response.destroy(); // The request's would drop what is unread, and let the answer end as if whole.
        const status = response.statusCode;
        const parts = [];
        this.#read(response, "data", status === 200 && onBytes ? onBytes : (bytes) => parts.push(bytes), reject);
        let isWhole = false;
        response.on("end", () => (isWhole = true));
        response.on("close", () =>
          resolve(isWhole && !passingStatuses.has(status) ? { status, headers: response.headers, text: `${Buffer.concat(parts)}` } : null),
        );
      });
      request.end(body);
    });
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

  /** Ends what is under way, and the connection. The next request makes a new one. */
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
