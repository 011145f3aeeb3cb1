// The command line of the failover test.

import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { program } from "../support/gateway.mjs";
import { check } from "./checker.mjs";
import { formatReport } from "./report.mjs";
import { Scenario } from "./scenario.mjs";

const allModes = ["synchronous", "asynchronous"];
const defaults = { kills: 10, rate: 2000, subscribers: 3000, streams: 1000 };
const violationsShownMax = 20;

const usage = `usage: ./dev failover [MODE] [--kills N] [--rate N] [--subscribers N] [--streams N]

  MODE             synchronous or asynchronous replication (default: one run of each)
  --kills N        how often the primary is killed (${defaults.kills})
  --rate N         publishes per second (${defaults.rate})
  --subscribers N  subscribers on the three gateways together (${defaults.subscribers})
  --streams N      streams, at most 10 times the rate (${defaults.streams})

STREAMLD_BIN names the gateway (default: build/release/streamld).
Exit status: 0 passed, 1 failed, 2 invalid argument or missing program`;

/** Returns null for --help. */
function readPlan() {
  const numbers = Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: "string" }]));
  const { values, positionals } = parseArgs({ options: { ...numbers, help: { type: "boolean", short: "h" } }, allowPositionals: true });
  if (values.help) return null;
  const plan = { ...defaults, modes: positionals.length > 0 ? positionals : allModes };
  for (const mode of plan.modes) if (!allModes.includes(mode)) throw new Error(`unknown mode "${mode}"`);
  for (const [name, text] of Object.entries(values)) {
    if (!/^[1-9]\d{0,4}$/.test(text)) throw new Error(`--${name} must be a whole number from 1 to 99999, not "${text}"`);
    plan[name] = Number(text);
  }
  if (plan.streams > plan.rate * 10) throw new Error(`with --rate ${plan.rate}, --streams must be at most ${plan.rate * 10}`);
  const filesMax = Number(/^Max open files +(\S+)/m.exec(readFileSync("/proc/self/limits", "utf8"))[1]);
  if (plan.subscribers + 200 > filesMax) throw new Error(`the limit of ${filesMax} open files is too low (ulimit -Hn)`);
  for (const name of [program, "patroni", "etcd"]) if (spawnSync(name, ["--version"]).status !== 0) throw new Error(`cannot run ${name}`);
  return plan;
}

/** Returns true if the run passed. */
async function runMode(plan, mode) {
  const logs = fileURLToPath(new URL(`../../build/failover/${mode}`, import.meta.url));
  rmSync(logs, { recursive: true, force: true });
  mkdirSync(logs, { recursive: true });
  console.log(`\n== ${mode} replication: ${plan.rate} publishes per second, ${plan.subscribers} subscribers, ${plan.streams} streams`);
  const scenario = new Scenario({ ...plan, isSynchronous: mode === "synchronous", logs });
  let violations = [];
  try {
    const history = await scenario.run((number, { from, to, killedAt }) =>
      console.log(`${new Date(killedAt).toISOString()} kill ${number} of ${plan.kills}: ${to} was promoted, and ${from} has rejoined`),
    );
    const result = check(history);
    violations = result.violations;
    console.log(formatReport(history, result.outcomes));
  } catch (error) {
    violations.unshift(`the run was aborted: ${error.stack}`);
  }
  await scenario.close();
  violations = violations.concat(scenario.errors);
  for (const violation of violations.slice(0, violationsShownMax)) console.log(violation);
  console.log(violations.length === 0 ? "passed" : `FAILED with ${violations.length} violations; the logs are in ${logs}`);
  return violations.length === 0;
}

async function main() {
  let plan;
  try {
    plan = readPlan();
  } catch (error) {
    console.error(`failover: ${error.message}\n\n${usage}`);
    return 2;
  }
  if (!plan) {
    console.log(usage);
    return 0;
  }
  let status = 0;
  for (const mode of plan.modes) if (!(await runMode(plan, mode))) status = 1;
  return status;
}

// The exit handlers end the servers and remove their data.
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(name, () => process.exit(128 + constants.signals[name]));
process.exit(await main());
