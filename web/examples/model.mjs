// Answers what answer.html asks, word by word, as a language model does.
//
//   node model.mjs http://127.0.0.1:8080
//
// It finds the client package in web/, once that is built. Elsewhere, install it as its README says.

import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "@streamld/client";

const client = createClient({ url: process.argv[2] ?? "http://127.0.0.1:8080" });

/** Here a real model would be asked. */
async function* think(question) {
  const answer = `You asked “${question}”. Let me think. If you close this page now and come back
    later, you find what I have said meanwhile, and read on from there until I am done.`;
  for (const word of answer.split(/\s+/)) {
    await pause(150);
    yield `${word} `;
  }
}

const questions = client.subscribe("questions", {
  consumer: "model",
  onGap: ({ reason }) => console.error(`Gap (${reason}): some questions may remain unanswered.`),
});
for await (const { sequence, payload } of questions) {
  const answer = `answer-${sequence}`;
  let count = 0;
  // Killed and started again it begins anew, and what it says a second time is not stored twice. That needs the same words
  // again: keep what a real model says until it is published.
  for await (const word of think(payload)) {
    await client.publish(answer, word, { idempotencyKey: `word-${++count}` });
  }
  await client.closeStream(answer);
  await client.saveOffset("questions", "model", sequence);
}
