// A soak: both engines side by side, by one clock. Whatever goes wrong is a finding; call discard() behind run().

import { generator } from "../support/random.mjs";
import { fork } from "./choice.mjs";
import { EngineRun } from "./engine_run.mjs";
import { Findings } from "./findings.mjs";
import { emptyTally } from "./reader.mjs";
import { kinds } from "./reader_kinds.mjs";

export class Soak {
  tallies = new Map(kinds.map((kind) => [kind, emptyTally()]));
  #begin = null;
  #endings = [];

  /** `tell` hears of the first findings at once. */
  constructor(plan, tell) {
    this.plan = plan;
    this.findings = new Findings(tell);
    const random = generator(plan.seed);
    const parts = { sqlite: Math.ceil(plan.readers / 2), postgres: Math.floor(plan.readers / 2) };
    this.runs = Object.entries(parts).map(([engine, readers]) => new EngineRun(this, { engine, readers, rate: plan.rate / 2, random: fork(random) }));
  }

  /** The clock starts when all readers are there. */
  get minute() {
    return this.#begin === null ? 0 : (performance.now() - this.#begin) / 60_000;
  }

  /** As of a test's context, which the servers' support asks for. */
  after(end) {
    this.#endings.push(end);
  }

  async run() {
    const onBoth = (work) => Promise.all(this.runs.map((run) => this.findings.watch(run.engine, work(run))));
    await onBoth((run) => run.prepare());
    if (this.findings.total > 0) return;
    this.#begin = performance.now();
    await onBoth((run) => run.endure().then(() => run.finish()));
  }

  async discard() {
    while (this.#endings.length > 0) await this.findings.watch("at the end", this.#endings.pop()());
  }
}
