// Publishes single events at a fixed rate, over WebSockets to all gateways. An event's payload and idempotency key are its ID.
// A refused publish is retried until it is acknowledged.

import { once } from "node:events";
import WebSocket from "ws";
import { until } from "../support/wait.mjs";

const tickMs = 10;
const retryMs = 100;
const connectionsPerGateway = 8;

export class Publishers {
  /** Each is {id, stream, sequence, gateway, at}, in the order of arrival. */
  acknowledgements = [];
  nextId = 0;
  #streams;
  #report;
  #connections = [];
  #timer;

  constructor(streams, report) {
    this.#streams = streams;
    this.#report = report;
  }

  get #pending() {
    return this.nextId - this.acknowledgements.length;
  }

  async start(gateways, rate) {
    for (let round = 0; round < connectionsPerGateway; round += 1) {
      for (const [index, gateway] of gateways.entries()) await this.#connect(gateway, index);
    }
    const startedAt = performance.now();
    let scheduled = 0;
    let tick = 0;
    this.#timer = setInterval(() => {
      const due = Math.floor(((performance.now() - startedAt) * rate) / 1000) - scheduled;
      scheduled += due;
      // At most one second of publishes is pending. The rest are skipped, which shows in the reported rate.
      const count = Math.min(due, rate - this.#pending);
      const { socket, tcp } = this.#connections[tick++ % this.#connections.length];
      tcp.cork();
      for (let sent = 0; sent < count; sent += 1) this.#send(socket, this.nextId++);
      tcp.uncork();
    }, tickMs);
  }

  async finish() {
    clearInterval(this.#timer);
    await until(() => this.#pending === 0, "the last acknowledgements");
  }

  close() {
    clearInterval(this.#timer);
    for (const { socket } of this.#connections) socket.removeAllListeners("close").terminate();
  }

  async #connect({ ws }, gateway) {
    const socket = new WebSocket(`${ws}/replication`, { perMessageDeflate: false });
    socket.on("upgrade", (response) => this.#connections.push({ socket, tcp: response.socket }));
    socket.on("error", (error) => this.#report(`a publisher failed: ${error.message}`));
    socket.on("close", (code, reason) => this.#report(`a publisher was disconnected: ${code} ${reason}`));
    socket.on("message", (bytes) => {
      const { "@type": kind, ref: id, stream, sequence, type } = JSON.parse(bytes);
      if (kind === "Published") this.acknowledgements.push({ id, stream, sequence, gateway, at: Date.now() });
      else if (type === "store-unavailable") setTimeout(() => this.#send(socket, id), retryMs);
      else this.#report(`a publisher received ${bytes}`);
    });
    await once(socket, "open");
  }

  #send(socket, id) {
    const stream = this.#streams[id % this.#streams.length];
    socket.send(`{"@type":"Publish","stream":"${stream}","payload":${id},"idempotencyKey":"${id}","ref":${id}}`);
  }
}
