// engines: sqlite postgres
// builds: broad asan
//
// A Durable Streams text stream whose appends end within a UTF-8 character.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ask, durableArgs, make, offsetOf } from "../../support/durable.mjs";
import { startGateway } from "../../support/gateway.mjs";

test("an SSE reader that resumes at any offset gets whole characters", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  const bytes = Buffer.from("a😀b");
  const offsets = [await make(gateway, "s", "")];
  for (const byte of bytes) offsets.push(offsetOf(await ask(gateway, "POST", "s", Buffer.from([byte]))));
  await ask(gateway, "POST", "s", "", { "stream-closed": "true" });

  const texts = [];
  for (const offset of offsets.slice(0, -1)) {
    const { text } = await ask(gateway, "GET", `s?live=sse&offset=${offset}`);
    texts.push(Array.from(text.matchAll(/^event: data\ndata:(.*)$/gm), ([, data]) => data).join(""));
  }

  assert.deepEqual(texts, ["a😀b", "😀b", "😀b", "😀b", "😀b", "b"]);
});
