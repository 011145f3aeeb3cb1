// Do publishers notice a rule of retention, and does the disk stay level under it? On a quiet machine:
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/retention.mjs [--rate 5000] [--streams 10] [--turns 5] [--seconds 20] [--disk-seconds 600]
//
// Each turn has a fresh store, as the integration tests make it: STREAMLD_TEST_STORE=postgres takes their server.

import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { spread } from "../support/delays.mjs";
import { Gateway } from "../support/gateway.mjs";
import { metric } from "../support/metrics.mjs";
import { setRule } from "../support/retention.mjs";
import { until } from "../support/wait.mjs";
import { diskBytes } from "./disk_use.mjs";

const defaults = { rate: 5000, streams: 10, turns: 5, seconds: 20, "disk-seconds": 600, warmup: 8, rule: { age: 5 } };
const { values } = parseArgs({ options: Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: "string" }])) });
const options = { ...defaults, ...Object.fromEntries(Object.entries(values).map(([name, text]) => [name, JSON.parse(text)])) };
const connections = 128;
const payload = JSON.stringify({ text: "x".repeat(189) });

/** A connection with its requests under way. Bare sockets, since Node's HTTP client would be what is measured. */
async function connect(gateway, onAnswer) {
  const socket = net.connect({ host: "127.0.0.1", port: gateway.port, noDelay: true }).setEncoding("latin1");
  const sentAt = [];
  let rest = "";
  socket.on("data", (text) => {
    const answers = (rest + text).split("}");
    rest = answers.pop();
    for (const answer of answers) {
      assert.ok(answer.includes("HTTP/1.1 201"), answer);
      onAnswer(performance.now() - sentAt.shift());
    }
  });
  await once(socket, "connect");
  return { socket, sentAt };
}

/** Publishes at the rate, whether answers come or not, so that a stall counts for all whom it meets. Returns the delays. */
async function publishFor(gateway, seconds) {
  const delays = [];
  const lines = await Promise.all(Array.from({ length: connections }, () => connect(gateway, (delay) => delays.push(delay))));
  const total = Math.round(options.rate * seconds);
  const begun = performance.now();
  for (let sent = 0; sent < total; await pause(1)) {
    for (const due = Math.min(total, ((performance.now() - begun) * options.rate) / 1000); sent < due; sent += 1) {
      const { socket, sentAt } = lines[sent % connections];
      sentAt.push(performance.now());
      socket.write(
        `POST /streams/load.${sent % options.streams}/events HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${payload.length}\r\n\r\n${payload}`,
      );
    }
  }
  await until(() => delays.length === total, "the last answers");
  for (const { socket } of lines) socket.destroy();
  return delays;
}

async function withGateway(rule, use) {
  const gateway = await new Gateway().start();
  try {
    if (rule) await setRule(gateway, "load.*", rule);
    await publishFor(gateway, options.warmup);
    return await use(gateway);
  } finally {
    await gateway.discard();
  }
}

async function measure(gateway, seconds, title) {
  const { p99, shown } = spread(await publishFor(gateway, seconds));
  const removed = await metric(gateway, "streamld_retention_removed_events_total");
  console.log(`${title.padEnd(14)} ${shown}; ${removed} events removed, ${((await diskBytes(gateway)) / 1e6).toFixed(1)} MB on disk`);
  return p99;
}

const ratios = [];
for (let turn = 0; turn < options.turns; turn += 1) {
  const without = await withGateway(null, (gateway) => measure(gateway, options.seconds, "without a rule"));
  ratios.push((await withGateway(options.rule, (gateway) => measure(gateway, options.seconds, "with the rule"))) / without);
}
if (ratios.length > 0)
  console.log(`p99 with / without: median ${spread(ratios).p50.toFixed(2)} of ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}`);

const step = options["disk-seconds"] / 20;
if (step > 0) {
  await withGateway(options.rule, async (gateway) => {
    for (let n = 1; n <= 20; n += 1) await measure(gateway, step, `after ${Math.round(n * step)} s`);
  });
}
