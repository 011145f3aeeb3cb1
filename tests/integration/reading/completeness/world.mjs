// The streams of one pattern. Each operation changes the store and the model alike, and waits for the mirror.

import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { captureTools } from "../../../support/capture.mjs";
import { at, call, fill, streamInfo } from "../../../support/http.mjs";
import { psqlOk } from "../../../support/postgres.mjs";
import { backUpStore } from "../../../support/restore.mjs";
import { until } from "../../../support/wait.mjs";
import { filters, Model } from "./model.mjs";

async function send(gateway, method, path, options) {
  const answer = await call(gateway, method, path, options);
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.text}`);
  return answer;
}

export class World {
  /** @type {string[]} The operations so far, for the report of a failure. */
  history = [];
  #bookmarks = new Map();
  #backup;
  #requests = 0;

  /**
   * @param {import("../../../support/gateway.mjs").Gateway[]} gateways The upstream, and optionally its mirror.
   * @param {{name: string, random: ReturnType<import("../../../support/random.mjs").generator>, payloadBytes: number, streamCount?: number}} options
   */
  constructor(gateways, { name, random, payloadBytes, streamCount = 2 }) {
    Object.assign(this, { gateways, upstream: gateways[0], name, random, padding: "x".repeat(payloadBytes) });
    this.streams = [..."abcdefghijklmnopqrstuvwxyz".slice(0, streamCount)].map((letter) => `${name}_${letter}`);
    this.match = `${name}_*`;
    this.model = new Model(this.streams);
  }

  async #settle(stream, operation) {
    this.history.push(`${stream.at(-1)}: ${operation}`);
    const state = async (gateway) => {
      const { epoch, head, oldestAvailable, stale = false } = (await call(gateway, "GET", at(stream))).json;
      return { epoch, head, oldestAvailable, stale };
    };
    await until(
      async () => {
        const states = await Promise.all(this.gateways.map(state));
        return states.every((one) => isDeepStrictEqual(one, { ...states[0], stale: this.model.streams[stream].isStale }));
      },
      `all gateways show ${this.history.at(-1)}`,
    );
  }

  /** @param {string} stream @param {Partial<import("./model.mjs").Event & {isFinal: boolean}>[]} events */
  async publish(stream, events) {
    await this.publishRounds([events.map((event) => ({ ...event, stream }))]);
  }

  /** Publishes each list in its own request. Each event has a `stream`, and can have its own `padding`. */
  async publishRounds(rounds) {
    for (const events of rounds) await this.#sendEvents(events);
    for (const stream of new Set(rounds.flat().map((event) => event.stream))) {
      await this.#settle(stream, `publish through ${this.model.streams[stream].head}`);
    }
  }

  async #sendEvents(events) {
    const batch = [];
    const headers = { "content-type": "application/x-ndjson" };
    const flush = () => batch.length > 0 && send(this.upstream, "POST", "/events", { headers, body: batch.splice(0).join("\n") });
    for (const { stream, padding = this.padding, ...fields } of events) {
      const { id, sequence, key, color, deleted, isSnapshot, isFinal } = this.model.publish(stream, fields);
      const payload = { id, stream, sequence, name: key, color, isFinal, padding };
      if (deleted) {
        await flush(); // A batch cannot contain a tombstone.
        await send(this.upstream, "POST", at(stream, `/events?key=${key}&tombstone=true`));
      } else {
        batch.push(JSON.stringify({ streamId: stream, key, isSnapshot, payload }));
      }
    }
    await flush();
  }

  /** Publishes events that pass no filter. The model only counts them, so later reads must have a filter. */
  async publishFiller(stream, count) {
    this.model.streams[stream].head += count;
    await fill(this.upstream, stream, count);
    if (this.upstream.engine === "postgres") await psqlOk(this.upstream.store, "ANALYZE streamld.event");
    await this.#settle(stream, `publish ${count} that pass no filter`);
  }

  /** Trims or compacts this percentage of the remaining events. @param {"trim" | "compact"} operation */
  async remove(operation, stream, percent) {
    const remaining = this.model.eventsOf(stream).filter(({ loss }) => !loss);
    if (remaining.length === 0) return;
    const through = remaining[Math.ceil((remaining.length * Math.min(percent, 100)) / 100) - 1].sequence;
    this.model[operation](stream, through);
    await send(this.upstream, "DELETE", at(stream, `/events?through=${through}&keep-latest=${operation === "compact"}`));
    await this.#settle(stream, `${operation} through ${through}`);
  }

  async delete(stream) {
    this.model.delete(stream);
    await send(this.upstream, "DELETE", at(stream));
    await this.#settle(stream, "delete");
  }

  async backUp() {
    this.#backup = { model: this.model.copy(), restore: await backUpStore(this.upstream, this.name) };
  }

  async restore() {
    this.model.restore(this.#backup.model);
    await this.#backup.restore();
    for (const stream of this.streams) await this.#settle(stream, `restore to ${this.model.streams[stream].head}`);
  }

  /** Fills a new stream from a captured table. */
  async capture(stream, keys) {
    const { sql, capture, drained } = captureTools(this.upstream);
    await sql(`CREATE TABLE ${stream} (name text PRIMARY KEY, id integer, stream text, sequence integer, color text)`);
    await capture(stream, "--columns", "*");
    const events = keys.map((key) => this.model.publish(stream, { key, color: "red" }));
    await sql(events.map(({ key, id, sequence }) => `INSERT INTO ${stream} VALUES ('${key}', ${id}, '${stream}', ${sequence}, 'red')`).join(";"));
    await drained(stream);
    await until(async () => (await streamInfo(this.upstream, stream)).capture, "the gateway shows the capture");
    await this.#settle(stream, `capture ${keys.length} rows`);
  }

  async dropTable(stream) {
    this.model.streams[stream].isStale = true;
    await captureTools(this.upstream).sql(`DROP TABLE ${stream}`);
    await this.#settle(stream, "drop the table");
  }

  /** Saves the current position in every form from which a reader can resume. */
  async setBookmark() {
    this.history.push("bookmark");
    this.model.setBookmark();
    const since = Date.now() + 2;
    for (const gateway of this.gateways) {
      const { next } = (await send(gateway, "GET", `/events?match=${this.match}&last=1&limit=9`)).json;
      const bookmark = { since: new Date(since).toISOString(), [this.match]: { after: next } };
      for (const stream of this.streams) {
        const { head, epoch } = await streamInfo(gateway, stream);
        bookmark[stream] = { after: head, epoch, offset: (await send(gateway, "HEAD", `/ds/${stream}`)).headers["stream-next-offset"] };
      }
      this.#bookmarks.set(gateway, bookmark);
    }
    await until(() => Date.now() > since, "the clock passes the bookmark");
  }

  /** @param {import("./model.mjs").Request} request @returns {Promise<import("./readers.mjs").Request>} */
  async prepare(gateway, request) {
    const { match, streams, start, count } = request;
    const { since, [match ?? streams[0]]: place } = this.#bookmarks.get(gateway);
    const { after, epoch, offset } = place;
    const consumer = `worker${++this.#requests}`;
    if (start === "consumer") {
      const path = match ? `/consumers/${consumer}?match=${match}` : at(streams[0], `/consumers/${consumer}`);
      await send(gateway, "PUT", path, { body: JSON.stringify(match ? { position: after } : { offset: after }) });
    }
    const startOptions = {
      zero: { after: match ? "0" : 0 },
      resume: match ? { after } : { after, epoch },
      consumer: { consumer },
      last: { last: count },
      since: { since },
      snapshot: { from: "snapshot" },
      latest: { from: "latest" },
    };
    const filterOptions = filters[request.filter].options;
    return { ...request, offset, filterOptions, options: { ...startOptions[start], ...filterOptions }, head: this.model.streams[streams[0]].head };
  }
}
