// One run in one replication mode: starts the cluster, the gateways and the load, kills primaries, and returns the history.

import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { until } from "../support/wait.mjs";
import { Cluster } from "./cluster.mjs";
import { Publishers } from "./publishers.mjs";
import { Subscriber } from "./subscriber.mjs";

const streamsPerPattern = 10;
const steadyMs = 3000;

export class Scenario {
  /** Problems that were noticed during the run. */
  errors = [];
  #plan;
  #cluster;
  #streams;
  #publishers;
  #gateways = [];
  #subscribers = [];

  /** `plan` is {isSynchronous, kills, rate, subscribers, streams, logs}. */
  constructor(plan) {
    this.#plan = plan;
    this.#cluster = new Cluster(plan.isSynchronous, plan.logs);
    this.#streams = Array.from({ length: plan.streams }, (_, index) => `g${Math.floor(index / streamsPerPattern)}.s${index}`);
    this.#publishers = new Publishers(this.#streams, (text) => this.errors.push(text));
  }

  /** Returns the history that checker.mjs describes. */
  async run(onFailover) {
    await this.#cluster.start();
    await this.#startGateways();
    await this.#startSubscribers();
    await this.#publishers.start(this.#gateways, this.#plan.rate);
    await this.#waitForDeliveries();
    const failovers = [];
    for (let number = 1; number <= this.#plan.kills && this.errors.length === 0; number += 1) {
      failovers.push(await this.#failOver(number));
      onFailover(number, failovers.at(-1));
    }
    await this.#publishers.finish();
    const stored = await this.#readDatabase();
    await this.#waitForAll((one) => one.streams.every((stream) => one.cursorOf(stream) >= stored.get(stream).length), "the last events");
    const { acknowledgements } = this.#publishers;
    return { isSynchronous: this.#plan.isSynchronous, failovers, stored, acknowledgements, subscribers: this.#subscribers };
  }

  async close() {
    this.#publishers.close();
    for (const subscriber of this.#subscribers) subscriber.close();
    await Promise.all(this.#gateways.map((gateway) => gateway.discard().catch((error) => this.errors.push(error.message))));
    this.#cluster.stop();
  }

  async #startGateways() {
    for (const number of [1, 2, 3]) {
      const shell = `exec 2>"$STREAMLD_DIR/gateway${number}.log";`;
      const gateway = new Gateway({ store: this.#cluster.url, args: ["--shards", "1"], dir: this.#plan.logs, shell });
      this.#gateways.push(gateway);
      await gateway.start();
    }
  }

  async #startSubscribers() {
    // The streams exist first, so that every subscriber learns an epoch.
    await this.#cluster.sql("SELECT streamld.create_stream(name) FROM unnest($1::text[]) AS name", [this.#streams]);
    for (let index = 0; index < this.#plan.subscribers; index += 1) {
      const stream = this.#streams[Math.floor((index * this.#streams.length) / this.#plan.subscribers)];
      const prefix = stream.slice(0, stream.indexOf(".") + 1);
      // 101 is prime, so patterns occur on every gateway and transport.
      const match = index % 101 === 0 ? `${prefix}*` : undefined;
      const streams = match ? this.#streams.filter((name) => name.startsWith(prefix)) : [stream];
      const usesSse = index % 2 === 0;
      const name = `${usesSse ? "SSE" : "WebSocket"} subscriber of ${match ?? stream} at gateway ${(index % 3) + 1}`;
      const subscriber = new Subscriber({ name, gateway: this.#gateways[index % 3], usesSse, streams, match });
      this.#subscribers.push(subscriber);
      subscriber.run().catch((error) => this.errors.push(`${name}: ${error.message}`));
    }
    await this.#waitForAll((subscriber) => subscriber.isSubscribed, "a confirmation");
  }

  async #failOver(number) {
    const kind = { holdsReplication: number % 2 === 1, killsPatroni: number % 5 === 0 };
    const { acknowledgements } = this.#publishers;
    const steady = { at: Date.now(), count: acknowledgements.length };
    for (const subscriber of this.#subscribers) subscriber.saveCheckpoint();
    // The random part varies the moment of the kill within the polling cycles of Patroni and the gateways.
    await Promise.all([this.#cluster.waitUntilHealthy(), pause(steadyMs + Math.random() * 1000)]);
    const rate = ((acknowledgements.length - steady.count) * 1000) / (Date.now() - steady.at);

    if (kind.holdsReplication) await this.#holdReplication();
    const countBefore = acknowledgements.length;
    const times = await this.#cluster.failOver(kind);
    await this.#waitForDeliveries();
    const deliveredAt = Date.now();
    const firstAt = (index) => acknowledgements.slice(countBefore).find(({ gateway, at }) => gateway === index && at >= times.promotedAt)?.at;
    const resumedAt = await Promise.all(this.#gateways.map((_, index) => until(() => firstAt(index), `a publish at gateway ${index + 1}`)));
    await this.#cluster.waitUntilHealthy();
    return { ...kind, ...times, rate, resumedAt, deliveredAt };
  }

  async #holdReplication() {
    await this.#cluster.holdReplication();
    const { nextId, acknowledgements } = this.#publishers;
    if (!this.#plan.isSynchronous) await until(() => acknowledgements.at(-1).id >= nextId, "a commit that no standby has");
    await pause(Math.random() * 1500);
  }

  /** Waits until every subscriber has received an event that was first published after this call. */
  #waitForDeliveries() {
    const { nextId } = this.#publishers;
    return this.#waitForAll((subscriber) => subscriber.newestId >= nextId, "a new event");
  }

  /** A timeout is recorded instead of thrown, so that the checker can still examine the history. */
  async #waitForAll(hasReceived, what) {
    await until(() => this.#subscribers.every(hasReceived), what).catch(() => {
      for (const subscriber of this.#subscribers) if (!hasReceived(subscriber)) this.errors.push(`${subscriber.name}: timed out waiting for ${what}`);
    });
  }

  async #readDatabase() {
    const rows = await this.#cluster.sql(`
      SELECT s.name, e.sequence::int, convert_from(e.payload, 'UTF8')::int AS id, (e.created_at * 1000 + e.millisecond)::float8 AS "createdAtMs"
      FROM streamld.event AS e
      JOIN streamld.stream_identity AS s ON s.id = e.stream_id
      ORDER BY e.stream_id, e.sequence`);
    const stored = new Map(this.#streams.map((stream) => [stream, []]));
    for (const row of rows) stored.get(row.name).push(row);
    return stored;
  }
}
