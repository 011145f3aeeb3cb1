// The command line of the long form.

import { existsSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { parseArgs } from "node:util";
import { program } from "../support/gateway.mjs";
import { page, progressLine } from "./page.mjs";
import { longPlan, readersMin } from "./plan.mjs";
import { Soak } from "./soak.mjs";

const usage = `usage: ./dev soak [MINUTES] [--seed N] [--readers N] [--rate N]

  MINUTES      how long, once all readers are there (60); slopes are judged from 30 on
  --seed N     of payloads, readers and the order of disturbances (1)
  --readers N  on both engines together (10000), at least ${readersMin}
  --rate N     publishes a second on both engines together, at most (16)

STREAMLD_BIN names the program, else it is build/release/streamld.
exit status: 0 nothing was found, 1 a finding, 2 a wrong argument`;

function wholeNumber(name, text, least) {
  if (!/^\d{1,9}$/.test(text) || Number(text) < least) throw new Error(`${name} is a whole number from ${least} on, not "${text}"`);
  return Number(text);
}

/** The plan that was asked for, or null for --help. */
function readPlan() {
  const options = { seed: { type: "string" }, readers: { type: "string" }, rate: { type: "string" }, help: { type: "boolean", short: "h" } };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help) return null;
  if (positionals.length > 1) throw new Error(`one argument too many: "${positionals[1]}"`);
  const plan = longPlan({
    minutes: wholeNumber("MINUTES", positionals[0] ?? "60", 1),
    seed: wholeNumber("--seed", values.seed ?? "1", 0),
    readers: wholeNumber("--readers", values.readers ?? "10000", readersMin),
    rate: wholeNumber("--rate", values.rate ?? "16", 1),
  });
  const files = plan.readers + 500;
  const filesMax = Number(/^Max open files +(\S+)/m.exec(readFileSync("/proc/self/limits", "utf8"))[1]);
  if (files > filesMax) throw new Error(`${plan.readers} readers need ${files} open files, and the limit is ${filesMax} (ulimit -Hn)`);
  if (!existsSync(program)) throw new Error(`there is no ${program}`);
  return plan;
}

async function main() {
  let plan;
  try {
    plan = readPlan();
  } catch (error) {
    console.error(`soak: ${error.message}\n\n${usage}`);
    return 2;
  }
  if (!plan) {
    console.log(usage);
    return 0;
  }
  const soak = new Soak(plan, (finding) => console.log(`FOUND ${finding}`));
  const interrupted = new Promise((resolve) => {
    for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => resolve(128 + constants.signals[name]));
  });
  const progress = setInterval(() => console.log(progressLine(soak)), 60_000);
  const signalStatus = await Promise.race([soak.run(), interrupted]);
  clearInterval(progress);
  if (signalStatus) soak.findings.close();
  await soak.discard();
  if (signalStatus) return signalStatus;
  console.log(page(soak));
  return soak.findings.total === 0 ? 0 : 1;
}

process.exit(await main());
