// Compares one POST /events with consecutive keep-alive requests, one for each stream:
//   STREAMLD_BIN=... node tests/bench/publish_many.mjs [STREAMS [ROUNDS]]
// It prints the medians, and fails if the single request takes more than a tenth of the time.

import assert from "node:assert/strict";
import { Gateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { eventsFor, manyRequest, streamNames } from "../support/publish_many.mjs";

const [count = 10_000, rounds = 3] = process.argv.slice(2).map(Number);
const streams = streamNames("user", count);
const payload = { text: "x".repeat(88) };
const request = manyRequest(eventsFor(streams, payload));

async function together(gateway, headers) {
  const answer = await call(gateway, "POST", "/events", { body: request.body, headers: { ...request.headers, ...headers } });
  assert.equal(answer.status, 201);
}

async function consecutively(gateway, headers) {
  for (const stream of streams) await publish(gateway, stream, payload, { headers });
}

/** Each round starts with an empty store. Returns the milliseconds for new and for existing streams. */
async function measure(send, hasKey) {
  const times = { new: [], existing: [] };
  for (let round = 0; round < rounds; round += 1) {
    const gateway = await new Gateway().start();
    try {
      await publish(gateway, "warm-up", payload);
      for (const [state, samples] of Object.entries(times)) {
        const began = performance.now();
        await send(gateway, hasKey ? { "idempotency-key": state } : {});
        samples.push(performance.now() - began);
      }
    } finally {
      await gateway.discard();
    }
  }
  return times;
}

const median = (samples) => samples.sort((a, b) => a - b)[samples.length >> 1];

for (const hasKey of [false, true]) {
  const times = [await measure(together, hasKey), await measure(consecutively, hasKey)];
  for (const state of ["new", "existing"]) {
    const [one, many] = times.map((samples) => median(samples[state]));
    console.log(
      `${count} ${state} streams, ${hasKey ? "with" : "without"} Idempotency-Key:`,
      `one request ${Math.round(one)} ms, consecutive requests ${Math.round(many)} ms, ratio ${(many / one).toFixed(1)}`,
    );
    if (one > many / 10) process.exitCode = 1;
  }
}
