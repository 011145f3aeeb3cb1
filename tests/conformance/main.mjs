#!/usr/bin/env node
// The command line of the conformance kit.

import { readFileSync } from "node:fs";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { checks } from "./checks.mjs";
import { asText, examine } from "./run.mjs";

const usage =
  "streamld-conformance URL [--json] [--adapter FILE] [--token-file FILE] [--ca FILE] [--timeout SECONDS] [--skip ID] [--allow-host HOST]";
const one = { type: "string" };
const many = { type: "string", multiple: true };
const options = { json: { type: "boolean" }, adapter: one, "token-file": one, ca: one, timeout: one, skip: many, "allow-host": many };

try {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (positionals.length !== 1 || !/^https?:\/\//.test(positionals[0])) throw new Error("name one http or https URL");
  const seconds = Number(values.timeout ?? 60);
  if (!(seconds > 0)) throw new Error("--timeout takes seconds");
  for (const id of values.skip ?? []) if (!checks.some((check) => check.id === id)) throw new Error(`there is no check ${id}`);
  const adapter = values.adapter && (await import(pathToFileURL(values.adapter))).adapter;
  if (values.adapter && !adapter) throw new Error(`${values.adapter} exports no "adapter"`);
  const report = await examine(positionals[0], {
    adapter,
    headers: values["token-file"] && { authorization: `Bearer ${readFileSync(values["token-file"], "utf8").trim()}` },
    ca: values.ca && readFileSync(values.ca),
    hosts: values["allow-host"],
    skip: values.skip,
    seconds,
  });
  process.stdout.write(`${values.json ? JSON.stringify(report, null, 2) : asText(report)}\n`);
  if (report.counts.fail > 0) process.exitCode = 1;
  else if (report.counts.error > 0 || report.counts.pass === 0) process.exitCode = 2;
} catch (error) {
  process.stderr.write(`${error.message}\nusage: ${usage}\n`);
  process.exitCode = 2;
}
