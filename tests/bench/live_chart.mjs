// Measures the transfer and Chromium's CPU time while the page of docs/guides/live-chart.md loads a day of samples.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/live_chart.mjs [RUNS]

import { spawn } from "node:child_process";
import { on } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { openChartGuide, samples } from "../support/live_chart.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { Inbox } from "../support/wait.mjs";

const program = process.env.CHROMIUM ?? "chromium-headless-shell";
const flags = ["--disable-background-networking", "--disable-component-update", ...(process.getuid() === 0 ? ["--no-sandbox"] : [])];
const runs = Number(process.argv[2] ?? 5);
const cleanups = [];
const scope = { after: (cleanup) => cleanups.unshift(cleanup) };
const sum = (values) => values.reduce((total, value) => total + value, 0);

function report(name, values) {
  const sorted = values.sort((a, b) => a - b).map((value) => value.toFixed(2));
  console.log(`${name}: median ${sorted[sorted.length >> 1]}, range ${sorted[0]} to ${sorted.at(-1)}`);
}

/** Playwright would copy each WebSocket message to its driver, so the browser runs alone, and the page logs when it is live. */
async function measure(url, sockets) {
  const profile = await mkdtemp(join(tmpdir(), "streamld-chart-"));
  const args = [...flags, "--headless", "--enable-logging=stderr", "--remote-debugging-pipe", `--user-data-dir=${profile}`, url];
  const browser = spawn(program, args, { stdio: ["ignore", "ignore", "pipe", "pipe", "pipe"], detached: true });
  const log = new Inbox();
  createInterface(browser.stderr).on("line", (line) => log.push(line));
  async function cpuSecondsAt(mark) {
    await log.take((line) => line.includes(`"${mark}"`), mark, 300);
    browser.stdio[3].write('{"id":1,"method":"SystemInfo.getProcessInfo"}\0');
    let reply = "";
    for await (const [chunk] of on(browser.stdio[4], "data")) {
      reply += chunk;
      if (reply.endsWith("\0")) break;
    }
    return sum(JSON.parse(reply.slice(0, -1)).result.processInfo.map(({ cpuTime }) => cpuTime));
  }
  try {
    const before = await cpuSecondsAt("start");
    const seconds = (await cpuSecondsAt("live")) - before;
    return { seconds, megabytes: sum(sockets.splice(0).map(({ bytesWritten }) => bytesWritten)) / 1e6 };
  } finally {
    process.kill(-browser.pid, "SIGKILL");
    await rm(profile, { recursive: true, maxRetries: 10 });
  }
}

try {
  const gateway = {};
  const proxy = await CutProxy.open(scope, gateway);
  const sockets = [];
  proxy.server.on("connection", (socket) => sockets.push(socket));
  const pause = "await new Promise((resume) => setTimeout(resume, 1500));"; // Excludes the browser's startup.
  const guide = await openChartGuide(scope, {
    "<streamld-chart ": `<template><streamld-chart url="${proxy.base}" `,
    "</streamld-chart>": `</streamld-chart></template><script type="module">
      ${pause} console.log("start"); ${pause}
      document.body.append(document.querySelector("template").content);
      setInterval(() => document.querySelector("[data-state=live]") && console.log("live"), 50);
    </script>`,
  });
  gateway.port = new URL(guide.url()).port;
  const results = [];
  for (let run = 0; run < runs; run += 1) results.push(await measure(guide.url(3000), sockets));
  report(
    `MB for ${samples} samples`,
    results.map(({ megabytes }) => megabytes),
  );
  report(
    "CPU seconds of all browser processes",
    results.map(({ seconds }) => seconds),
  );
} finally {
  for (const cleanup of cleanups) await cleanup();
}
