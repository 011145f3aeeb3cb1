// The workloads of the instruction counter. In each round, every connection publishes once. With
// `websockets`, that many WebSockets share the publishes of a round instead.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generator } from "../../support/random.mjs";
import { clientFrame, opcodes, RawConnection, RawWebSocket } from "../../support/raw.mjs";
import { secretFile, sign } from "../tokens.mjs";
import { CountedGateway } from "./counted_gateway.mjs";

export const workloads = {
  one: { connections: 64, streams: 1 },
  many: { connections: 64, streams: 1000 },
  "per-user": { connections: 64, streams: 1000, hasSubscribers: true },
  jwt: { connections: 64, streams: 1000, hasSubscribers: true, hasTokens: true },
  lone: { connections: 1, streams: 1 },
  websocket: { connections: 64, streams: 1, websockets: 64 },
  pipelined: { connections: 64, streams: 1, websockets: 1 },
};

/** The counted rounds of each form. With many streams, the full form replaces the contents of the staging table once. */
export const forms = { short: 96, full: 1024 };

const warmupRounds = 48;
const stagedRowsTarget = 65_536; // As in store/sqlite/staging.hpp.
const secret = "the key of the instruction counter's tokens";
const payload = `${'{"t":1700000000000,"n":12345,"p":"'.padEnd(254, "x")}"}`;

const streamName = (user) => `user.${user}.inbox`;

class Clients {
  #gateway;
  #workload;
  #publishers = [];
  #subscribers = new Map();
  #random = generator(1);

  constructor(gateway, workload) {
    this.#gateway = gateway;
    this.#workload = workload;
  }

  async connectPublishers() {
    const { connections, websockets } = this.#workload;
    const open = () => (websockets ? RawWebSocket.open(this.#gateway) : RawConnection.open(this.#gateway.port));
    const opening = Array.from({ length: websockets ?? connections }, open);
    this.#publishers = await this.#gateway.serveUntil(Promise.all(opening));
  }

  async connectSubscribers() {
    const opening = Array.from({ length: this.#workload.streams }, async (_, user) => {
      const stream = streamName(user);
      const headers = { Authorization: this.#authorization({ subscribe: [stream] }) };
      return [stream, await RawWebSocket.open(this.#gateway, `/replication?stream=${stream}`, { headers })];
    });
    this.#subscribers = new Map(await this.#gateway.serveUntil(Promise.all(opening)));
  }

  /**
   * Brings the staging table to its steady state, in which streams are merged at an even rate. If all streams started
   * together, their merges would come in waves. They therefore start one by one, and filler streams get the other events.
   */
  async fillStagingTable() {
    const { connections, streams } = this.#workload;
    const batchSize = 8;
    for (let rows = 0; rows < 1.25 * stagedRowsTarget; rows += connections * batchSize) {
      const started = (streams * rows) / stagedRowsTarget;
      const names = this.#randomUsers().map((user, index) => (user < started ? streamName(user) : `user.${index}.filler`));
      await this.#publishRound(names, "application/x-ndjson", `${payload}\n`.repeat(batchSize));
    }
  }

  async publish(rounds) {
    for (let round = 0; round < rounds; round += 1) {
      if (this.#workload.websockets) await this.#publishWebSocketRound();
      else await this.#publishRound(this.#randomUsers().map(streamName), "application/json", payload);
    }
  }

  async #publishWebSocketRound() {
    const { connections, websockets } = this.#workload;
    const frame = clientFrame(opcodes.text, `{"@type":"Publish","stream":"${streamName(0)}","ref":1,"payload":${payload}}`);
    const frames = Array(connections / websockets).fill(frame);
    for (const socket of this.#publishers) socket.write(Buffer.concat(frames));
    await this.#gateway.serveRound();
    for (let index = 0; index < connections; index += 1) assert.equal((await this.#publishers[index % websockets].message())["@type"], "Published");
  }

  #randomUsers() {
    return this.#publishers.map(() => this.#random.between(0, this.#workload.streams - 1));
  }

  #authorization(grant) {
    return this.#workload.hasTokens ? `Bearer ${sign(secret, "bench", grant)}` : undefined;
  }

  /** Publishes to one stream on each connection, and waits for all responses and deliveries. */
  async #publishRound(streams, contentType, body) {
    const headers = [`Host: 127.0.0.1:${this.#gateway.port}`, `Content-Type: ${contentType}`, `Content-Length: ${body.length}`];
    if (this.#workload.hasTokens) headers.push(`Authorization: ${this.#authorization({ publish: ["user.*"] })}`);
    for (const [index, stream] of streams.entries()) {
      this.#publishers[index].write([`POST /streams/${stream}/events HTTP/1.1`, ...headers, "", body].join("\r\n"));
    }
    await this.#gateway.serveRound();
    for (const [index, stream] of streams.entries()) {
      const response = await this.#publishers[index].readAnswer();
      assert.equal(response.status, 201, response.text);
      await this.#subscribers.get(stream)?.message((message) => message["@type"] === "ReplicationFrame");
    }
  }
}

/** Runs a workload on a new gateway. Returns the instructions per event, the events per sync, and Callgrind's profile. */
export async function measure(workload, rounds) {
  const dir = await mkdtemp(join(tmpdir(), "streamld-instructions-"));
  const gateway = new CountedGateway();
  try {
    await writeFile(secretFile(dir), secret, { mode: 0o600 });
    await gateway.start(dir, workload.hasTokens ? ["--jwt-keys", secretFile(dir)] : []);
    const clients = new Clients(gateway, workload);
    await clients.connectPublishers();
    if (workload.streams > 1) await clients.fillStagingTable();
    if (workload.hasSubscribers) await clients.connectSubscribers();
    await clients.publish(warmupRounds);
    await gateway.instrument();
    await clients.publish(1); // Callgrind must see the threads wake up before it can exclude their waits.
    const { instructions, syncs, profile } = await gateway.count(() => clients.publish(rounds));
    const events = rounds * workload.connections;
    return { count: Math.round(instructions / events), eventsPerSync: events / syncs, profile };
  } finally {
    await gateway.stop();
    await rm(dir, { recursive: true, force: true });
  }
}
