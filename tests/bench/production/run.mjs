// `./dev bench production`: runs the parts of the workload for each build, and reports them as Markdown tables and as JSON.
// tests/bench/README.md describes the method.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { outputs } from "../machine.mjs";
import { baseline, ours } from "../rounds.mjs";
import { consumers } from "./consumers.mjs";
import { limits, paired, parts, say } from "./parts.mjs";
import { withSites } from "./site.mjs";

const common = { eventsPerStream: 20, rate: 200 };
const full = { ...common, streams: 100_000, subscribers: 10_000, seconds: 600, scanSecondsMax: 300, rounds: 3, stepSeconds: 15, doublings: 5 };
const quick = { ...common, streams: 2000, subscribers: 200, seconds: 5, scanSecondsMax: 15, rounds: 1, stepSeconds: 3, doublings: 1 };

const number = (value) => value.toLocaleString("en-US", value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 });
const sum = (values) => values.reduce((total, value) => total + value, 0);
const range = (values) => `${number(median(values))} (${number(Math.min(...values))} to ${number(Math.max(...values))})`;
const overdue = ({ visible, stored }) => `${visible.toFixed(1)}; ${stored.toFixed(1)}`;
const table = (rows) => [rows[0], rows[0].map(() => "---"), ...rows.slice(1)].map((cells) => `| ${cells.join(" | ")} |`).join("\n");

function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

function retentionTable(results, { rate, seconds }) {
  const rows = {
    "Postgres cores with the rule": ({ withRule }) => range(withRule),
    "Postgres cores without rules": ({ withoutRules }) => range(withoutRules),
    "Ratio in each interval": ({ withRule, withoutRules }) => range(withRule.map((cores, index) => cores / withoutRules[index])),
    "Ratio over the whole run": ({ withRule, withoutRules }) => number(sum(withRule) / sum(withoutRules)),
    "Seconds overdue at the start: visible; stored": ({ overdueAtStart }) => overdue(overdueAtStart),
    "Seconds overdue at the end: visible; stored": ({ overdueAtEnd }) => overdue(overdueAtEnd),
    "Delivery p99, ms: with the rule; without": ({ loads }) => loads.map(({ deliveryMs }) => number(deliveryMs)).join("; "),
    "Scan and catch-up, seconds: elapsed; Postgres": ({ scan }) =>
      `${number(scan.seconds)}; ${number(scan.cpuSeconds)}${scan.isFinished ? "" : " (not caught up)"}`,
    Faults: ({ fault }) => fault ?? "none",
  };
  const head = [`Retention at ${rate} events per second for ${seconds} s`, ...Object.keys(results)];
  return table([head, ...Object.entries(rows).map(([title, cell]) => [title, ...Object.values(results).map(cell)])]);
}

function restartTable(results) {
  const isCompared = ours in results && baseline in results;
  const rows = Object.entries({ resume: "Return with Last-Event-ID", latest: "Load with from=latest" }).flatMap(([start, title]) =>
    Object.entries({ cpuSeconds: "Postgres seconds", seconds: "elapsed seconds" }).map(([member, unit]) => {
      const valuesOf = (build) => results[build][start].map((cost) => cost[member]);
      const ratio = isCompared ? [number(median(valuesOf(ours)) / median(valuesOf(baseline)))] : [];
      return [`${title}, ${unit}`, ...Object.keys(results).map((build) => range(valuesOf(build))), ...ratio];
    }),
  );
  return table([["Restart", ...Object.keys(results), ...(isCompared ? ["Ratio"] : [])], ...rows]);
}

function rateTable(results) {
  const head = [
    "Build",
    "Events per second",
    "Publish p99, ms",
    "Delivery p99, ms",
    "Postgres cores",
    "Idle cores",
    "Seconds overdue: visible; stored",
    "Result",
  ];
  const rows = Object.entries(results).flatMap(([build, { steps, highest, isLowerBound }]) =>
    steps.map((step) => [
      build,
      ...[step.rate, step.acknowledgementMs, step.deliveryMs, step.postgresCores, step.idleCores].map(number),
      overdue(step.overdue),
      step.failure ?? (step.rate === highest ? `**highest ${isLowerBound ? "tested" : "sustained"} rate**` : "sustained"),
    ]),
  );
  const note = `Limits: ${limits.delayMs} ms for each p99, and ${limits.visibleSeconds} s (visible) and ${limits.storedSeconds} s (stored) overdue.`;
  return `${table([head, ...rows])}\n\n${note}`;
}

const tables = { retention: retentionTable, restart: restartTable, rate: rateTable };

function toMarkdown({ scale, results, failures }) {
  const size = `${number(scale.streams * scale.eventsPerStream)} events in ${number(scale.streams)} streams, ${number(scale.subscribers)} subscribers`;
  const sections = Object.entries(results).map(([part, byBuild]) => tables[part](byBuild, scale));
  return [`Postgres with fsync = on, two gateways, ${size}`, ...sections, ...failures.map((failure) => `- Failed: ${failure}`)].join("\n\n");
}

async function measurePaired(builds, scale) {
  if (builds.length !== 2) throw new Error("paired needs --against BINARY");
  const binaries = builds.map(({ binary }) => binary);
  const [first, second] = await withSites(binaries, scale, (sites) => paired(sites, scale));
  return table([
    [`${scale.rate} events per second for ${scale.seconds} s`, ...builds.map(({ name }) => name), "Ratio"],
    ["Postgres cores with the rule", range(first), range(second), range(first.map((cores, index) => cores / second[index]))],
  ]);
}

async function measureConsumers({ binary }, scale) {
  say("seeding");
  const phases = await withSites([binary], scale, ([site]) => consumers(site, scale));
  const rows = {
    "Postgres cores": ({ postgresCores }) => number(postgresCores),
    "Cores of both gateways": ({ gatewayCores }) => number(gatewayCores),
    "p99, ms: publish; delivery": ({ acknowledgementMs, deliveryMs }) => `${number(acknowledgementMs)}; ${number(deliveryMs)}`,
    "Seconds overdue at the end: visible; stored": (phase) => overdue(phase.overdue),
    "Longest wait of another rule, seconds": ({ otherRuleSeconds }) => otherRuleSeconds.toFixed(1),
    Faults: ({ fault }) => fault ?? "none",
  };
  const head = [
    `Consumer of a pattern: ${number(scale.streams)} streams, ${scale.rate} events per second for ${scale.seconds} s`,
    ...Object.keys(phases),
  ];
  const markdown = table([head, ...Object.entries(rows).map(([title, cell]) => [title, ...Object.values(phases).map(cell)])]);
  return { markdown, hasFailed: Object.values(phases).some(({ fault }) => fault) };
}

/** `builds` are `{name, binary}`. A part that fails is reported, and the others still run. */
export async function measureProduction(names, builds, { isQuick, seconds }) {
  const scale = { ...(isQuick ? quick : full), ...(seconds && { seconds }) };
  if (names.join() === "paired") return { markdown: await measurePaired(builds, scale), hasFailed: false };
  if (names.join() === "consumers") return measureConsumers(builds[0], { ...scale, seconds: seconds ?? scale.stepSeconds * 4 });
  const unknown = names.find((name) => !Object.hasOwn(parts, name));
  if (unknown) throw new Error(`there is no part "${unknown}"; the parts are: ${Object.keys(parts).join(" ")}`);
  const chosen = Object.keys(parts).filter((part) => names.length === 0 || names.includes(part));
  const report = { scale, limits, builds, results: {}, failures: [] };
  for (const { name, binary } of builds) {
    say(`${name}: seeding`);
    await withSites(chosen.includes("retention") ? [binary, binary] : [binary], scale, async (sites) => {
      for (const part of chosen) {
        say(`${name}: ${part}`);
        try {
          const result = await parts[part](sites, scale);
          report.results[part] = { ...report.results[part], [name]: result };
          if (result.fault) throw new Error(result.fault);
        } catch (error) {
          say(`  ${error.stack}`);
          report.failures.push(`${name}, ${part}: ${error.message.split("\n")[0]}`);
        }
        await writeFile(join(outputs, "production.json"), JSON.stringify(report, null, 2));
        await writeFile(join(outputs, "production.md"), `${toMarkdown(report)}\n`);
      }
    });
  }
  return { markdown: toMarkdown(report), hasFailed: report.failures.length > 0 };
}
