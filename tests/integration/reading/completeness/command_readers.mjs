// The commands `streamld read` and `streamld tail`, which report reasons and gaps on standard error.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { program } from "../../../support/gateway.mjs";
import { parameters } from "../../../support/transports.mjs";
import { within } from "../../../support/wait.mjs";

function recordWarning(line, { streams }, seen) {
  const reason = /^streamld: warning: .* \[([a-z-]+)\]$/.exec(line)?.[1];
  const stream = streams.find((name) => line.includes(name));
  if (reason) seen.notice([reason]);
  else if (/were deleted|was trimmed/.test(line)) seen.gaps.push({ stream, reason: "trimmed" });
  else if (/was deleted|was restored/.test(line)) seen.gaps.push({ stream, reason: "epoch" });
}

const command = (name) => async (to, request, seen) => {
  const { from, epoch: _, ...options } = request.options;
  const flags = parameters(options).flatMap(([flag, value]) => [`--${flag}`, value]);
  const subject = request.match ? ["--match", request.match] : request.streams;
  const child = spawn(program, [name, ...subject, ...flags, ...(from ? ["--latest"] : []), "--json", "--url", to.base]);
  createInterface(child.stdout).on("line", (line) => {
    seen.notice();
    seen.event(JSON.parse(line));
    if (name === "tail" && seen.isDone) child.kill("SIGKILL");
  });
  const [[code], stderr] = await within(Promise.all([once(child, "close"), text(child.stderr)]), `the end of ${name}`).finally(() =>
    child.kill("SIGKILL"),
  );
  // The two outputs have no common order, so every reason counts as a later one.
  seen.notice();
  for (const line of stderr.split("\n")) recordWarning(line, request, seen);
  assert.ok(!code || (code === 1 && seen.gaps.length > 0), `status ${code}: ${stderr}`);
  seen.hasStopped = code === 1;
};

const common = {
  continuesSearch: true,
  lacksEpoch: true,
  accepts: ({ start, filter }) => start !== "snapshot" && filter !== "removals",
  includesKept: true,
};

/** @type {import("./readers.mjs").Reader[]} */
export const commandReaders = [
  { name: "streamld read", read: command("read"), continuesAfterGap: true, ...common },
  { name: "streamld tail", read: command("tail"), follows: true, startsSilently: true, ...common },
];
