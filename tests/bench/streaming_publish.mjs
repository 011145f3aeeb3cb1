// The throughput and memory use of concurrent streaming publishes, each to its own stream:
//   STREAMLD_BIN=... node tests/bench/streaming_publish.mjs [WRITERS [LINES_PER_SECOND [SECONDS]]]
// Paced writers send each line separately when it is due. Unpaced writers send the same lines as fast as the gateway reads them.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { openUpload } from "../support/upload.mjs";

const [writers = 500, rate = 50_000, seconds = 20] = process.argv.slice(2).map(Number);
const line = `${JSON.stringify({ text: "x".repeat(88) })}\n`;
const linesEach = Math.ceil((rate * seconds) / writers);

async function paced(uploads) {
  const began = performance.now();
  for (let sent = 0; sent < linesEach;) {
    await pause(1);
    const due = Math.min(linesEach, Math.floor((((performance.now() - began) / 1000) * rate) / writers));
    if (due > sent) for (const upload of uploads) upload.write(line.repeat(due - sent));
    sent = due;
  }
}

function unpaced(uploads) {
  const body = Buffer.from(line.repeat(linesEach));
  for (const upload of uploads) upload.write(body);
}

async function measure(write, hasKey) {
  const gateway = await new Gateway().start();
  const megabytes = [];
  const sampler = setInterval(async () => megabytes.push(Math.round((await gateway.rss()) / 1e6)), 2000);
  try {
    const headers = { "content-type": "application/x-ndjson", ...(hasKey && { "idempotency-key": "bench" }) };
    const began = performance.now();
    const uploads = Array.from({ length: writers }, (_, n) => openUpload(gateway, `job.${n}`, { headers, query: "&close=true" }));
    await write(uploads);
    const ended = performance.now();
    for (const answer of await Promise.all(uploads.map((upload) => upload.end().answer()))) assert.equal(answer.json.count, linesEach, answer.text);
    const now = performance.now();
    const lines = writers * linesEach;
    console.log(
      `${write.name}, ${hasKey ? "with" : "without"} Idempotency-Key: ${Math.round((lines * 1000) / (now - began))} lines/s,`,
      `${(((await gateway.cpuSeconds()) * 1e6) / lines).toFixed(1)} us of CPU per line,`,
      `done ${Math.round(now - ended)} ms after the last write, MB every 2 s: ${megabytes.join(" ")}`,
    );
  } finally {
    clearInterval(sampler);
    await gateway.discard();
  }
}

for (const write of [paced, unpaced]) for (const hasKey of [false, true]) await measure(write, hasKey);
