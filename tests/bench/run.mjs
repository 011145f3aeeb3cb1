// Measures streamld beside its peers and beside what the machine allows; prints tables. See README.md in this directory.

import { access, constants, mkdir, writeFile } from "node:fs/promises";
import { cpus, loadavg, release } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { judge } from "./goals.mjs";
import { measureGrowth } from "./growth.mjs";
import { outputs, processorTime, settleDisk, stolenSince, useAllCores } from "./machine.mjs";
import { baseline, ours, summarise } from "./rounds.mjs";
import { percent, toBaseline, toGoals, toMarkdown, toOverview } from "./table.mjs";
import { works as allWorks } from "./works/all.mjs";
import { headlineWorks } from "./works/headline.mjs";

const { values: given, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: "string" },
    seconds: { type: "string" },
    against: { type: "string" },
    only: { type: "string" },
    quick: { type: "boolean", default: false },
    cores: { type: "string", default: "one" },
    list: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

if (given.help) {
  console.log(`usage: ./dev bench [--rounds N] [--seconds N] [--against BINARY] [--only REGEX] [--quick]
                   [--cores one|all] [WORKLOAD...|headline]
       ./dev bench [--quick] growth [readers|payload|streams|log...]
       ./dev bench [--rounds N] [--quick] charts [stream|fleet]
       ./dev bench production [--against BINARY] [--quick] [--seconds N] [retention|restart|rate...]
       ./dev bench production paired --against BINARY [--quick] [--seconds N]
       ./dev bench production consumers [--quick] [--seconds N]
       ./dev bench --list

See tests/bench/README.md for examples and the method, and docs/development/benchmarks.md for the results.`);
  process.exit(0);
}

const isHeadline = positionals.includes("headline");
const names = positionals.filter((name) => name !== "headline");
const works = isHeadline ? headlineWorks : allWorks;

function positive(name, otherwise) {
  const value = Number(given[name] ?? otherwise);
  if (!(value > 0)) throw new Error(`--${name} takes a number above 0`);
  return value;
}

const rounds = Math.ceil(positive("rounds", given.quick ? 1 : 5));
const usualSeconds = isHeadline ? 2 : 4;
const seconds = positive("seconds", given.quick ? 1 : usualSeconds);
const scale = { seconds, events: Math.ceil(seconds * 150) * 1000, commits: Math.ceil(seconds * 60), readers: given.quick ? 2000 : 10_000 };

const gateways = [{ name: ours }];
if (given.against) {
  await access(given.against, constants.X_OK);
  gateways.push({ name: baseline, binary: resolve(given.against) });
}
const only = new RegExp(given.only ?? "", "i");
const contendersOf = (work) => work.contenders(gateways).filter(({ label }) => only.test(label));

const stolenMax = 0.05; // Of the processors' time, by other guests of the machine's host.
const triesMax = 3;

const say = (text) => process.stderr.write(`${text}\n`);

function chosen() {
  const isNamed = (name) => works.some((work) => work.name === name);
  const matches = (work, name) => (isNamed(name) ? work.name === name : work.name.startsWith(name));
  const found = works.filter((work) => names.length === 0 || names.some((name) => matches(work, name)));
  if (found.length === 0) throw new Error(`no such work; there are: ${works.map((work) => work.name).join(" ")}`);
  const contested = found.filter((work) => contendersOf(work).length > 0);
  if (contested.length === 0) throw new Error("--only matches no contender; --list names them");
  return contested;
}

async function entriesOf({ label, run }) {
  const entries = await run(scale);
  return entries.map((entry) => ({ ...entry, program: label, label: entry.variant ? `${label}, ${entry.variant}` : label }));
}

/** A run that the host disturbed is made again; the calmest counts. */
async function calmest(run) {
  const tries = [];
  do {
    await settleDisk();
    const before = processorTime();
    const entries = await run();
    tries.push({ entries, stolen: stolenSince(before) });
  } while (tries.at(-1).stolen > stolenMax && tries.length < triesMax);
  const { entries, stolen } = tries.reduce((calm, each) => (each.stolen < calm.stolen ? each : calm));
  return entries.map((entry) => ({ ...entry, stolen }));
}

/** A B C, B C A, ...: what disturbs the machine for a while disturbs all of them, and nobody always follows the same one. */
async function measure(work, results, failures) {
  const broken = new Set();
  for (let round = 1; round <= rounds; round += 1) {
    const isForAll = round % 3 === 1 || given.only !== undefined;
    const contenders = contendersOf(work).filter(({ isOccasional }) => isForAll || !isOccasional);
    if (contenders.length === 0) continue;
    say(`${work.name}: round ${round} of ${rounds}`);
    const made = new Map();
    for (let turn = 0; turn < contenders.length; turn += 1) {
      const contender = contenders[(round - 1 + turn) % contenders.length];
      if (broken.has(contender.label)) continue;
      try {
        made.set(contender, await calmest(() => entriesOf(contender)));
      } catch (error) {
        // The others' figures are still worth having.
        broken.add(contender.label);
        failures.push(`${work.name}, ${contender.label}: ${error.message.split("\n")[0]}`);
        say(`  ${error.message}`);
      }
    }
    const entries = contenders.flatMap((contender) => made.get(contender) ?? []);
    for (const { label, figure, stolen } of entries) say(`  ${label}: ${figure.toPrecision(6)} ${work.unit} (${percent(stolen)} of the time stolen)`);
    results.push(entries);
  }
}

if (given.list) {
  for (const work of works) {
    const labels = contendersOf(work).map(({ label }) => label);
    console.log(`${work.name.padEnd(24)} ${work.title}\n${"".padEnd(26)} ${labels.join("; ")}`);
  }
  process.exit(0);
}
if (given.cores === "all") useAllCores();
await mkdir(outputs, { recursive: true });
if (names[0] === "growth") {
  console.log(await measureGrowth(names.slice(1), given.quick));
  process.exit(0);
}
process.env.STREAMLD_BIN ??= resolve("build/release/streamld"); // The tests' helpers read it when they are imported.
if (names[0] === "charts") {
  const { measureCharts } = await import("./charts.mjs");
  console.log(await measureCharts(names.slice(1), rounds, given.quick));
  process.exit(0);
}
if (names[0] === "production") {
  const { measureProduction } = await import("./production/run.mjs");
  const builds = gateways.map((gateway) => ({ binary: process.env.STREAMLD_BIN, ...gateway }));
  const { markdown, hasFailed } = await measureProduction(names.slice(1), builds, { isQuick: given.quick, seconds: given.seconds && seconds });
  console.log(markdown);
  process.exit(hasFailed ? 1 : 0);
}

const failures = [];
const rows = [];
const goals = [];
const reports = {};
const machine = `${cpus().length} x ${cpus()[0].model}, Linux ${release()}`;
const conditions = `${machine}; ${given.cores === "all" ? "all cores shared" : "server on one core, load on another"}`;
const loadBefore = loadavg()[0].toFixed(2);
const note = `${conditions}; rounds: ${rounds} of ${seconds} s; load average before: ${loadBefore}`;
const tables = () => [toMarkdown(rows, failures, stolenMax), toBaseline(rows), toGoals(goals)].filter(Boolean).join("\n\n");
for (const work of chosen()) {
  reports[work.name] = [];
  await measure(work, reports[work.name], failures);
  rows.push(...summarise(work, reports[work.name]));
  goals.push(...judge(work, reports[work.name]));
  const markdown = `${note}\n\n${toOverview(rows)}\n\n${tables()}\n`;
  await writeFile(join(outputs, "result.md"), markdown);
  const all = { conditions, rounds, seconds, gateways, loadBefore, failures, rows, goals, reports };
  await writeFile(join(outputs, "result.json"), JSON.stringify(all, null, 2));
}
console.log(`${note}\n\n${tables()}`);
process.exitCode = failures.length > 0 ? 1 : 0;
