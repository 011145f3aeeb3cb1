// One engine's half of a soak: prepare(), endure(), finish().

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { at } from "../support/http.mjs";
import { openSqlPublisher } from "../support/sql_publisher.mjs";
import { catchUp } from "./catch_up.mjs";
import { fork, pick, shuffled } from "./choice.mjs";
import { Crowd } from "./crowd.mjs";
import { measureDeletionCost, statedBytes } from "./deletion_cost.mjs";
import { disturbances } from "./disturbances.mjs";
import { Jobs } from "./jobs.mjs";
import { MiB } from "./plan.mjs";
import { Publisher, ways } from "./publisher.mjs";
import { judgeResources, takeSample, untilDeserted } from "./resources.mjs";
import { textOf } from "./retry.mjs";
import { Routine } from "./routine.mjs";
import { assertSound, startSite } from "./site.mjs";

const joiningAtOnce = 500;

const zeros = (names) => Object.fromEntries(names.map((name) => [name, 0]));

/** In parts, so that none waits longer between its connection and its request than a gateway allows. */
async function admit(readers) {
  for (let from = 0; from < readers.length; from += joiningAtOnce) {
    const some = readers.slice(from, from + joiningAtOnce);
    for (const reader of some) reader.join();
    await catchUp(some);
  }
}

async function assertHead(gateway, { name, acknowledged }) {
  const { head } = JSON.parse(await textOf(gateway, at(name)));
  assert.equal(head, acknowledged, `${name} has the head ${head}, and ${acknowledged} was acknowledged`);
}

export class EngineRun {
  published = zeros([...ways, "http2", "trims", "repeats"]);
  disturbed = zeros(Object.keys(disturbances));
  samples = [];
  slopes = [];
  readersAtHead = 0;
  deletionCost = null;
  #soak;
  #routines = [];
  #publishers = [];

  /** `readers` and `rate` are this engine's part. */
  constructor(soak, { engine, readers, rate, random }) {
    this.#soak = soak;
    Object.assign(this, { engine, readers, rate, random, plan: soak.plan });
  }

  get publishedMiB() {
    return this.#ledgers.reduce((sum, { payloadBytes }) => sum + payloadBytes, 0) / MiB;
  }

  /** Starts the servers, creates the streams and connects the readers. */
  async prepare() {
    const { engine, plan } = this;
    const { findings, tallies } = this.#soak;
    this.site = await startSite(this.#soak, engine, plan);
    this.crowd = new Crowd({
      engine,
      count: this.readers,
      routes: this.site.routes,
      restMs: plan.restMs,
      random: fork(this.random),
      findings,
      tallies,
    });
    this.publisher = this.#addPublisher(await this.#openSql());
    this.sql = await this.#openSql();
    this.jobs = new Jobs(this.site.steady);
    this.#soak.after(() => this.#dismiss());
    for (const ledger of this.#ledgers) await this.publisher.publish(ledger, "SQL");
    await admit(this.crowd.readers);
  }

  /** Rounds of all disturbances until the time is over; the first one is whole. */
  async endure() {
    const { plan } = this;
    const sample = async () => this.samples.push({ minute: this.#soak.minute, ...(await takeSample(this.site)) });
    this.#repeat("samples", sample, () => plan.sampleEveryMs);
    for (const way of ways) this.#keepPublishing(way);
    this.#keepReadersMoving();
    const advanceJobs = () => this.jobs.step();
    this.#repeat("jobs", advanceJobs, () => plan.jobEveryMs);
    const dueMs = { next: 0, end: plan.minutes * 60_000 };
    for (let round = 0; ; round += 1) {
      for (const name of shuffled(this.random, Object.keys(disturbances))) {
        await pause(Math.max(0, Math.min(dueMs.next, dueMs.end) - this.#soak.minute * 60_000));
        if (round > 0 && (dueMs.next >= dueMs.end || this.#soak.minute >= plan.minutes)) return;
        dueMs.next += plan.disturbanceEveryMs;
        await this.#disturb(name, round);
      }
    }
  }

  /** The store has what was acknowledged, each reader has it too, and nothing of them stays when they leave. */
  async finish() {
    await this.#stopRoutines();
    const deletedMiB = statedBytes(this.engine, this.jobs.names) / MiB;
    this.slopes = judgeResources(this.samples, { minutes: this.plan.minutes, publishedMiB: this.publishedMiB, deletedMiB }, (kind, text) =>
      this.#report(kind, text),
    );
    await Promise.all(this.#ledgers.map((ledger) => assertHead(this.site.steady, ledger)));
    await catchUp(this.crowd.readers);
    this.readersAtHead = this.crowd.readers.filter(({ hasFailed }) => !hasFailed).length;
    await this.#dismiss();
    await Promise.all(this.site.proxies.map((proxy) => proxy.stop()));
    await untilDeserted(this.site);
    this.deletionCost = await measureDeletionCost(this.site, { permanent: this.#ledgers.map(({ name }) => name), expiring: this.jobs.names });
    if (this.deletionCost.finding) this.#report("growth", this.deletionCost.finding);
    this.#assertSound();
  }

  get #ledgers() {
    return this.crowd ? [...this.crowd.ledgers, this.crowd.bulk] : [];
  }

  /** All catch up behind each, before the next one can heal a reader that hangs. */
  async #disturb(name, round) {
    try {
      this.#assertSound();
      await disturbances[name](this, round);
      await catchUp(this.crowd.readers);
    } catch (error) {
      const logged = [this.site.steady, this.site.restarted].map(({ stderr }) => stderr.slice(-300)).join("\n");
      throw new Error(`${name} in round ${round + 1}: ${error.message}\n${logged}`);
    }
    this.disturbed[name] += 1;
  }

  /** Each publish waits for the one before, so a slow machine gets less to do. Some are trimmed while they are on their way. */
  #keepPublishing(way) {
    const publisher = this.#addPublisher(this.sql);
    const random = fork(this.random);
    const step = async () => {
      const ledger = pick(random, this.crowd.ledgers);
      const last = await publisher.publish(ledger, way, way === "batch" || way === "SQL" ? random.between(1, 5) : 1);
      if (random.chance(0.01)) await publisher.trim(ledger, last - 1);
    };
    this.#repeat(`the publisher by ${way}`, step, () => (random.real() * 2000 * ways.length) / this.rate);
  }

  #keepReadersMoving() {
    const { restless } = this.crowd;
    const random = fork(this.random);
    const step = () => (random.chance(0.2) ? pick(random, restless).startOver() : pick(random, restless).connection.close());
    this.#repeat("restless readers", step, () => this.plan.stayMs / restless.length);
  }

  async #openSql() {
    const sql = await openSqlPublisher(this.site.steady);
    this.#soak.after(() => sql.close());
    return sql;
  }

  #addPublisher(sql) {
    this.#publishers.push(new Publisher({ routes: this.site.routes, sql, random: fork(this.random), tally: this.published }));
    return this.#publishers.at(-1);
  }

  #repeat(what, step, restMs) {
    this.#routines.push(new Routine(step, restMs, (error) => this.#report("failure", `${what}: ${error.message}`)));
  }

  #stopRoutines() {
    return Promise.all(this.#routines.map((routine) => routine.stop()));
  }

  async #dismiss() {
    await this.#stopRoutines();
    for (const publisher of this.#publishers) publisher.hangUp();
    this.jobs.connection.close();
    await Promise.all(this.crowd.readers.map((reader) => reader.leave()));
    for (const client of this.site.http2Clients) client.disconnect();
  }

  #assertSound() {
    assertSound(this.site.steady);
    assertSound(this.site.restarted);
  }

  #report(kind, text) {
    this.#soak.findings.add(kind, `${this.engine}: ${text}`);
  }
}
