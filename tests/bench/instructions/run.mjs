// The command `./dev instructions`. tests/bench/README.md describes the method.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { outputs } from "../machine.mjs";
import { record, recorded, toolchain } from "./recorded.mjs";
import { forms, measure, workloads } from "./workloads.mjs";

const usage = `usage: ./dev instructions [--short] [${Object.keys(workloads).join("|")}]...
       ./dev instructions --record

Counts the gateway's user-space instructions per published event, and writes profiles for callgrind_annotate.

  --short    count fewer events, as the test bench.instructions does
  --record   rewrite tests/bench/instructions/recorded.json, which that test compares with`;

function parseCommandLine() {
  try {
    const options = { short: { type: "boolean" }, record: { type: "boolean" }, help: { type: "boolean" } };
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const unknown = positionals.find((name) => !Object.hasOwn(workloads, name));
    if (unknown !== undefined) throw new Error(`'${unknown}' is not a workload`);
    if (values.record && positionals.length > 0) throw new Error("--record does not take workloads");
    return { ...values, names: positionals };
  } catch (error) {
    console.error(`${error.message}\n${usage}`);
    process.exit(2);
  }
}

const given = parseCommandLine();
if (given.help) {
  console.log(usage);
  process.exit(0);
}

const isShort = given.short || given.record;
const names = given.names.length > 0 ? given.names : Object.keys(isShort ? recorded.counts : workloads);
const counts = {};
await mkdir(outputs, { recursive: true });
console.log(`${toolchain()}\n\n| Workload | Instructions per event | Events per sync |\n|---|--:|--:|`);
for (const name of names) {
  const { count, eventsPerSync, profile } = await measure(workloads[name], isShort ? forms.short : forms.full);
  counts[name] = count;
  await writeFile(join(outputs, `${name}.callgrind`), profile);
  console.log(`| ${name} | ${count.toLocaleString("en-US")} | ${eventsPerSync.toFixed(1)} |`);
}
console.log(`\nThe profiles are in ${join(outputs, "WORKLOAD.callgrind")}.`);
if (given.record) record(counts);
