// The command `./dev costs`. tests/bench/README.md describes the method.

import { statSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { program } from "../../support/gateway.mjs";
import { meterFor, rows } from "./measure.mjs";
import { higherUnits, record, recorded } from "./recorded.mjs";

const usage = `usage: ./dev costs [--only PATTERN] [OLD [NEW]]
       ./dev costs [--only PATTERN] --record

Counts what ordinary operations cost the executable NEW, by default this build, and compares that with the executable OLD, by
default with the recorded values. Each value is the median of three runs. It fails if a row is worse. It needs root.

  --only PATTERN  measure only the rows that match this regular expression. A row is named like "postgres: SSE from the start",
                  and ends in ", with a limit" if the gateway has a memory limit
  --record        write the rows that have clearly changed to tests/bench/costs/recorded.json, which the test bench.costs reads`;

function parseCommandLine() {
  try {
    const options = { only: { type: "string", default: "" }, record: { type: "boolean" }, help: { type: "boolean" } };
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (values.record && positionals.length > 0) throw new Error("--record does not take an executable");
    if (positionals.length > 2) throw new Error("at most two executables can be compared");
    const missing = positionals.find((path) => !statSync(path, { throwIfNoEntry: false })?.isFile());
    if (missing !== undefined) throw new Error(`'${missing}' is not a file`);
    const only = new RegExp(values.only);
    const isSelected = (engine, row) => only.test(`${engine}: ${row.name}`);
    if (!Object.keys(recorded).some((engine) => rows.some((row) => isSelected(engine, row)))) throw new Error(`no row matches ${only}`);
    const [old, now = program] = positionals.map((path) => resolve(path));
    return { ...values, isSelected, old, now };
  } catch (error) {
    console.error(`${error.message}\n${usage}`);
    process.exit(2);
  }
}

/** Returns the error if the operation fails. */
async function medianOf(measure, row) {
  try {
    const runs = [await measure(row), await measure(row), await measure(row)];
    return Object.fromEntries(Object.keys(runs[0]).map((unit) => [unit, runs.map((run) => run[unit]).sort((a, b) => a - b)[1]]));
  } catch (error) {
    return error;
  }
}

function verdictOf(engine, row, old, now) {
  if (now instanceof Error) return "FAILED";
  if (!old || old instanceof Error) return "new";
  const [worse, better] = [higherUnits(engine, row, now, old), higherUnits(engine, row, old, now)];
  if (worse.length > 0) return `WORSE in ${worse.join(", ")}`;
  return better.length > 0 ? `better in ${better.join(", ")}` : "same";
}

function printRow(name, old, now, verdict) {
  const cells = ["trips", "reads", "KiB", "MiB"].map((unit) => (unit in now ? `${old?.[unit] ?? "–"} → ${now[unit]}` : ""));
  const failure = [now, old].find((costs) => costs instanceof Error);
  console.log(`| ${name} | ${cells.join(" | ")} | ${verdict}${failure ? `: ${failure.message.split("\n")[0]}` : ""} |`);
}

const given = parseCommandLine();
if (given.help) {
  console.log(usage);
  process.exit(0);
}

const cleanups = [];
const owner = { after: (cleanup) => cleanups.unshift(cleanup) };
const verdicts = [];
console.log(`${given.old ?? "The recorded values"} → ${given.now}\n`);
console.log("| Operation | Round trips | Reads | KiB from the store | MiB of memory | Verdict |\n|---|--:|--:|--:|--:|---|");
for (const engine of Object.keys(recorded)) {
  const [measureOld, measureNew] = [given.old, given.now].map((executable) => meterFor(owner, engine, executable));
  for (const row of rows.filter((each) => given.isSelected(engine, each))) {
    const old = given.old ? await medianOf(measureOld, row) : recorded[engine][row.name];
    const now = await medianOf(measureNew, row);
    const verdict = verdictOf(engine, row, old, now);
    verdicts.push(verdict);
    printRow(`${engine}: ${row.name}`, old, now, verdict);
    if (verdict !== "same" && verdict !== "FAILED") recorded[engine][row.name] = now;
  }
  recorded[engine] = Object.fromEntries(rows.map(({ name }) => [name, recorded[engine][name]]).filter(([, costs]) => costs));
}
for (const cleanup of cleanups) await cleanup();

const [worse, failed] = ["WORSE", "FAILED"].map((wanted) => verdicts.filter((verdict) => verdict.startsWith(wanted)).length);
console.log(`\nOf ${verdicts.length} rows, ${worse} are worse and ${failed} have failed.`);
if (given.record) {
  record(recorded);
  console.log("tests/bench/costs/recorded.json now has the rows that are new, better or worse.");
}
if (given.record && worse > 0) console.log("Say in the commit message why these costs are higher.");
process.exit(failed > 0 || (worse > 0 && !given.record) ? 1 : 0);
