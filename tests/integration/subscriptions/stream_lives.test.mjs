// engines: sqlite postgres
// builds: broad asan
//
// Streams are published to, closed, deleted and made again at random, while readers come and go on two gateways. Each reader's account agrees
// with what was stored, or has a signal for each difference. STREAMLD_FULL_SIZE=1 is the long run; STREAMLD_SEED repeats the choices.

import assert from "node:assert/strict";
import { env } from "node:process";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, at, call, readAll } from "../../support/http.mjs";
import { generator, seed } from "../../support/random.mjs";
import { liveTransports, openReader } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";

const size =
  env.STREAMLD_FULL_SIZE === "1" ? { readers: 100, writers: 20, streams: 500, seconds: 120 } : { readers: 9, writers: 4, streams: 15, seconds: 3 };
const streamsOfReader = 5;
const stepsMin = 100; // Of each writer, however slow the machine is.

// These readers use the explicit form of each request, where other tests rely on defaults and on `safe=true`.
const explicitOptions = {
  "long-poll": { headers: { accept: "application/json" } },
  SSE: { signals: false, gap: "event", id: "epoch" },
  WebSocket: { "@type": "SubscriptionRequest" },
};

const pick = (random, list) => list[random.between(0, list.length - 1)];

/** What the writers were answered about one stream. */
class Ledger {
  payloads = new Map();
  deletedAt = new Set();
  closedAt = new Set();

  constructor(name) {
    this.name = name;
  }

  async publish(gateway, payload, closes) {
    const answer = await call(gateway, "POST", at(this.name, `/events?close=${closes}`), { body: JSON.stringify(payload) });
    if (answer.status === 409) return this.delete(gateway);
    assert.equal(answer.status, 201, answer.text);
    const { sequence } = answer.json;
    assert.ok(!this.payloads.has(sequence), `${this.name}: ${sequence} was given twice`);
    this.payloads.set(sequence, payload);
    if (closes) this.closedAt.add(sequence);
  }

  async delete(gateway) {
    const head = this.payloads.size;
    const answer = await call(gateway, "DELETE", at(this.name), { headers: { "if-match": `"${head}"` } });
    assert.ok([204, 404, 412].includes(answer.status), answer.text);
    if (answer.status === 204) this.deletedAt.add(head);
  }

  async assertStored(gateway) {
    const all = [...this.payloads].sort(([a], [b]) => a - b);
    assertDense(
      all.map(([sequence]) => sequence),
      1,
      all.length,
      this.name,
    );
    const left = all.slice(Math.max(0, ...this.deletedAt));
    if (left.length === 0) return assert.equal((await call(gateway, "GET", at(this.name))).status, 404);
    assert.deepEqual(
      (await readAll(gateway, this.name)).map((event) => [event.sequence, event.payload]),
      left,
      this.name,
    );
  }
}

/** One reader's account of one stream. */
class Account {
  after = 0;
  epoch = undefined;
  entries = [];
  #isStopped = false;
  #visit = null;

  constructor(ledger, transport) {
    this.ledger = ledger;
    this.transport = transport;
  }

  async follow(gateways, random) {
    while (!this.#isStopped) {
      // Who returns to the very head without an epoch cannot be told of a deletion, and has lost nothing.
      if (!this.epoch) this.entries.push({ isBare: true });
      const request = { stream: this.ledger.name, after: this.after, epoch: this.epoch, ...explicitOptions[this.transport] };
      this.#visit = await openReader(pick(random, gateways), this.transport, request);
      let item = {};
      while (!this.#isStopped && !["gap", "end", "error", "close"].includes(item.type) && !(item.event && random.chance(0.1))) {
        item = await this.#visit.inbox.next("news", size.seconds + 300);
        this.#note(item);
      }
      this.#visit.close();
      await pause(random.between(0, 200)); // The reader is away.
    }
  }

  stop() {
    this.#isStopped = true;
    this.#visit?.inbox.push({ type: "close" });
  }

  #note(item) {
    const from = this.after;
    if (item.epoch) this.epoch = item.epoch;
    if (item.event) this.after = item.event.sequence;
    if (item.gap) {
      this.after = item.gap.oldestAvailable ? item.gap.oldestAvailable - 1 : item.gap.head;
      this.epoch = item.gap.epoch;
    }
    if (["event", "gap", "end", "error"].includes(item.type)) this.entries.push({ ...item, from, to: this.after });
  }

  assertTrue() {
    const { name, payloads, deletedAt, closedAt } = this.ledger;
    this.entries.forEach(({ type, event, gap, cursor, isBare, from, to }, index) => {
      const before = this.entries[index - 1];
      const where = `${name} by ${this.transport}: ${JSON.stringify(this.entries.slice(Math.max(0, index - 3), index + 1))}`;
      if (event) {
        assert.deepEqual([to, event.payload], [from + 1, payloads.get(to)], where);
        assert.ok(!deletedAt.has(from) || before.gap || before.isBare, `a deletion without a signal, ${where}`);
      } else if (gap) {
        assert.ok(gap.reason !== "ahead" && to >= from && deletedAt.has(to), `a gap without a deletion, ${where}`);
      } else {
        assert.ok(isBare || (type === "end" && cursor === from && closedAt.has(cursor)), where);
      }
    });
  }
}

async function write(gateways, ledgers, writer) {
  const random = generator(seed + writer);
  const end = Date.now() + size.seconds * 1000;
  for (let step = 0; step < stepsMin || Date.now() < end; step += 1) {
    const [ledger, gateway] = [pick(random, ledgers), pick(random, gateways)];
    if (random.chance(0.06)) await ledger.delete(gateway);
    else await ledger.publish(gateway, `${writer}.${step}`, random.chance(0.04));
    await pause(random.between(0, 10)); // Readers get their share of this process.
  }
}

test("no reader is misled while streams are closed, deleted and made again", async (t) => {
  t.diagnostic(`STREAMLD_SEED=${seed}`);
  const first = await startGateway(t);
  const gateways = [first, await new Gateway({ store: first.store }).start()];
  const ledgers = Array.from({ length: size.streams }, (_, n) => new Ledger(`life.${n}`));
  const accounts = Array.from(
    { length: size.readers * streamsOfReader },
    (_, n) => new Account(ledgers[n % size.streams], liveTransports[Math.floor(n / streamsOfReader) % liveTransports.length]),
  );

  const reading = Promise.all(accounts.map((account, n) => account.follow(gateways, generator(seed + size.writers + n))));
  try {
    await Promise.all(Array.from({ length: size.writers }, (_, writer) => write(gateways, ledgers, writer)));
    for (const account of accounts)
      await until(() => account.after >= account.ledger.payloads.size, `${account.ledger.name} is read by ${account.transport}`);
  } finally {
    for (const account of accounts) account.stop();
    await reading.finally(() => gateways[1].discard());
  }

  for (const ledger of ledgers) await ledger.assertStored(first);
  for (const account of accounts) account.assertTrue();
  const [events, gaps, ends] = ["event", "gap", "end"].map(
    (kind) => accounts.flatMap(({ entries }) => entries.filter((entry) => entry.type === kind)).length,
  );
  t.diagnostic(
    `${ledgers.reduce((sum, { deletedAt }) => sum + deletedAt.size, 0)} deletions; readers got ${events} events, ${gaps} gaps, ${ends} ends`,
  );
  assert.ok(events > 0 && gaps > 0);
});
