// Runs the checks and makes the report.

import { adapter as streamld } from "./adapters/streamld.mjs";
import { checks, clientRules } from "./checks.mjs";
import { Probe, Skipped, Violation } from "./probe.mjs";
import { Wire } from "./wire.mjs";

async function verdict(check, url, { adapter = streamld, skip = [], hosts = [], seconds = 60, headers, ca }) {
  const wire = new Wire({ hosts: [new URL(url).host, ...hosts], isSecure: url.startsWith("https:"), headers, ca });
  let timer;
  try {
    const server = adapter(url.replace(/\/$/, ""), wire.request);
    if (skip.includes(check.id)) throw new Skipped("on request");
    if (!server.bindings.includes(check.binding)) throw new Skipped("the server lacks this binding");
    const deadline = new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no verdict within ${seconds} s`)), seconds * 1000);
    });
    await Promise.race([check.run(new Probe(server, wire, check.binding)), deadline]);
    return { status: "pass" };
  } catch (error) {
    if (error instanceof Skipped) return { status: "skip", detail: error.message };
    return { status: error instanceof Violation ? "fail" : "error", detail: error.message || error.code };
  } finally {
    clearTimeout(timer);
    wire.close();
  }
}

export async function examine(url, options = {}) {
  const results = [];
  for (const check of checks) results.push({ id: check.id, clause: check.clause, rule: check.rule, ...(await verdict(check, url, options)) });
  results.push(...clientRules.map((rule) => ({ ...rule, status: "client" })));
  const counts = { pass: 0, fail: 0, error: 0, skip: 0, client: 0 };
  for (const { status } of results) counts[status] += 1;
  return { url, counts, results };
}

export function asText({ results, counts }) {
  const line = ({ status, id, clause, rule, detail }) => `${status.padEnd(7)}${id.padEnd(16)}[${clause}] ${rule}${detail ? `: ${detail}` : ""}`;
  const sums = Object.entries(counts).map(([status, count]) => `${count} ${status}`);
  return [...results.map(line), sums.join(", ")].join("\n");
}
