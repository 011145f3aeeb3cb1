// Responds to the questions from answer.html word by word, like a language model.
//
//   node model.mjs http://127.0.0.1:8080
//
// Requires the package @streamld/client. In the streamld source tree, it is available after a build.
// To install it in another project, see docs/reference/client.md.

import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "@streamld/client";

const client = createClient({ url: process.argv[2] ?? "http://127.0.0.1:8080" });

/** A stand-in for a real model. Call your model's SDK here. */
async function* think(question) {
  const answer = `You asked “${question}”. Let me think. If you close this page now and come back
    later, you will see all the text so far, followed by the rest until I am done.`;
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
  // After a crash, this program repeats the response, and the idempotency keys prevent duplicate words. This works only if
  // the words are the same. A real model's output varies, so see docs/guides/llm-streaming.md for another approach.
  for await (const word of think(payload)) {
    await client.publish(answer, word, { idempotencyKey: `word-${++count}` });
  }
  await client.closeStream(answer);
  // After a restore, the offset is outdated. The subscription reports that gap too, and continues.
  await client.saveOffset("questions", "model", sequence).catch((error) => {
    if (error.code !== "gap") throw error;
  });
}
